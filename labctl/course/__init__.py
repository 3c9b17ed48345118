"""The course: exercises as YAML files (exercises/), and the code that starts, grades and solves them.

A new exercise, a new type of check for the grader, and the students' records belong here.
"""

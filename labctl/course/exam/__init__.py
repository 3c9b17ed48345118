"""Exams: the model of an exam file, drawing a paper from it, and turning check results into points.

A paper is graded as an exercise (labctl.course.grade). docs/how-to/exam.md describes the file.
"""

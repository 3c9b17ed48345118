"""The lab file: its keys, validation and frozen model, independent of any engine.

A new key of the file, a built-in scenario (scenarios/), the data of node families, and the conversion of a
production cluster into a lab file for `import` (twin/) belong here.
"""

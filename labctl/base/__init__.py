"""Building blocks that know nothing about clusters.

Running programs, deadlines and waits, threads, errors and exit codes, translatable text, the paths of the
state directory, atomic files and YAML with line numbers belong here.
"""

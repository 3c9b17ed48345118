"""The course for front ends: `Lab.course()` returns a session.Course; offline.py needs no lab."""

"""The course: YAML exercises that start, grade, hint and solve themselves (docs/how-to/course.md)."""

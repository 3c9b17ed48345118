"""The commands of the course, the exam and a class. Each module has a register()."""

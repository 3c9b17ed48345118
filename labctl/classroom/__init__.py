"""A class: one lab and one link per student, a gateway, and the teacher's view (docs/how-to/class.md)."""

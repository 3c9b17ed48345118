"""The exam's use cases: taking it in a lab, and testing an exam file."""

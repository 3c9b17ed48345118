"""The checks that only observe a lab, and what they need to observe it."""

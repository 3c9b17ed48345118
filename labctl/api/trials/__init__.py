"""Running drills on a lab, and their results."""

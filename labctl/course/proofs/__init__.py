"""The checks that disturb a lab to see whether it recovers."""

"""Reads user-written YAML files, keeps the file and line of each value, and validates them."""

"""Turns a production CIB into a lab file and a CIB for its twin (docs/reference/import.md)."""

"""Reading a lab file: variables, merging, schema validation, defaults and consistency checks."""

"""The format of an exercise file: its model, its variables, and the checks of its values."""

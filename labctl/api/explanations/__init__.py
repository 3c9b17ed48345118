"""The results of `why`, and their text and HTML forms."""

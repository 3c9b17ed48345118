"""The web front end (docs/how-to/web.md). It imports nothing: the wheel's build hook imports `vendor`."""

"""The web front end (docs/web.md). This file imports nothing: the wheel's build hook imports `vendor`."""

"""Why a resource runs where it does, or does not run: docs/how-to/why.md and docs/adr/0035-causes.md."""

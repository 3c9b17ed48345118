"""Proves a node image and storage driver on this host, and falls back (docs/explanation/images.md)."""

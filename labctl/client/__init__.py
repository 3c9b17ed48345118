"""The one client that measures outages and finds lost writes, and its history."""

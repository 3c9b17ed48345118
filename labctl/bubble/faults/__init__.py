"""The kinds of fault, labd's server that injects and heals them, and its client."""

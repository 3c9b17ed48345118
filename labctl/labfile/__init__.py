"""The lab description: compose.yaml and its overrides as a frozen model, independent of any engine."""

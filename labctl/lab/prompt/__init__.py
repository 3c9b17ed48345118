"""The advice that a node's shell gives when a command fails or differs in a lab."""

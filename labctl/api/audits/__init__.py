"""The options, result and reports of an audit. labctl.api.audit runs it."""

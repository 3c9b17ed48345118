"""Tests of OCF resource agents, for `labctl agent test`."""

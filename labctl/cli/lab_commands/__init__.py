"""The commands that create, inspect, test and change a lab. Each module has a register()."""

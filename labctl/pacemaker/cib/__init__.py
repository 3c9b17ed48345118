"""The CIB as Pacemaker reads it: resources, options, rules, constraints and the status section."""

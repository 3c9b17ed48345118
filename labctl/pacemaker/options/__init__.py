"""Every option that Pacemaker defines, and whether the audit's predictions account for it."""

"""The names of labctl's commands, for the parser and for messages that suggest one."""

# The module in labctl.cli whose register() adds the command. Completion lists them in this order.
COMMAND_MODULES = {
    "up": "up", "down": "down", "ls": "ls", "import": "twin", "status": "status", "validate": "validate",
    "why": "why", "exec": "execute", "ssh": "execute", "cp": "cp", "podman": "engines", "virsh": "engines",
    "console": "engines", "forward": "forward", "power": "power", "ssh-config": "ssh_config",
    "inventory": "ssh_config", "logs": "logs", "build": "build", "completion": "completion",
    "doctor": "doctor", "guide": "course", "hint": "course", "solve": "course", "debrief": "course",
    "finish": "course", "work": "work", "check": "check", "web": "web", "schema": "schema", "wait": "wait",
    "fault": "fault", "drill": "drill", "agent": "agent", "image": "image", "snapshot": "snapshot",
    "exercise": "exercise", "progress": "progress", "exam": "exam", "class": "classes", "audit": "audit",
}  # fmt: skip

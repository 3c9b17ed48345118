"""Compares CIBs in what the output of `pcs config` can show."""

# Users name these elements, and refer to them.
WITH_ID = ("primitive", "group", "clone", "bundle", "op", "tag", "resource_ref", "obj_ref")
WITH_ORDER = ("group", "rule", "resource_set", "rsc_order", "rsc_colocation")
SAME = {"1": "true", "0": "false"}
BOOLEANS = ("symmetrical", "sequential", "require-all", "enabled")
DEFAULTS = {("kind", "Mandatory"), ("boolean-op", "and")}


def essence(root):
    """The lines of a configuration's tree, without generated ids and an order that means nothing."""
    return _lines(root.find("configuration"))


def _lines(element):
    has_id = element.tag in WITH_ID or element.tag in ("rsc_location", "rsc_order", "rsc_colocation")
    attributes = [
        f"{name}={SAME.get(value, value) if name in BOOLEANS else value}"
        for name, value in sorted(element.items())
        if (has_id or name != "id") and (name, value) not in DEFAULTS
    ]
    children = [_lines(child) for child in element]
    if element.tag not in WITH_ORDER:
        children.sort()
    return [" ".join([element.tag, *attributes]), *(f"  {line}" for child in children for line in child)]

"""Small CIBs as text. Values are not escaped."""


def pairs(kind, set_id, /, **values):
    inside = (
        f'<nvpair id="{set_id}-{n}" name="{k}" value="{v}"/>' for n, (k, v) in enumerate(values.items())
    )
    return f'<{kind} id="{set_id}">{"".join(inside)}</{kind}>'


def primitive(name, agent="ocf:acme:app", /, inside="", **parameters):
    standard, *provider, kind = agent.split(":")
    names = f'class="{standard}" type="{kind}"' + "".join(f' provider="{vendor}"' for vendor in provider)
    attributes = (
        pairs("instance_attributes", f"{name}-instance_attributes", **parameters) if parameters else ""
    )
    return f'<primitive id="{name}" {names}>{attributes}{inside}</primitive>'


def nodes(*names):
    return "".join(f'<node id="{number}" uname="{name}"/>' for number, name in enumerate(names, start=1))


def cib(resources="", listed=None, constraints="", *, properties=None, more="", status="", schema="3.9"):
    options = pairs("cluster_property_set", "cib-bootstrap-options", **(properties or {}))
    return (
        f'<cib validate-with="pacemaker-{schema}"><configuration><crm_config>{options}</crm_config>'
        f"<nodes>{listed or nodes('a', 'b')}</nodes><resources>{resources}</resources>"
        f"<constraints>{constraints}</constraints>{more}</configuration><status>{status}</status></cib>"
    )

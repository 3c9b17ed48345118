"""CIBs in which the resource `app` does not run, with the causes."""

from tests.rig.cib_states import (
    AGENT,
    NEVER,
    clone,
    colocation,
    disabled,
    element,
    group,
    location,
    monitor,
    node,
    options,
    order,
    primitive,
    resource_set,
    result,
    section,
)


def app(*children, **meta):
    return primitive("app", *children, **meta)


def database(**meta):
    return clone("db-clone", primitive("db"), promotable="true", **meta)


def with_database(name, score=None, task="start"):
    return node(name, result("db", task), **({} if score is None else {"master-db": score}))


def failed(name, task, code, count, *, interval=0):
    history = [result("app", "stop"), result("app", task, code, interval=interval)]
    return node(name, *history[::-1], **{f"fail-count-app#{task}_{interval}": count})


def by_rule(resource, *parts, name="rule", score=NEVER, **attributes):
    return element("rsc_location", element("rule", *parts, score=score, **attributes), id=name, rsc=resource)


# The parts of a CIB in which `app` does not run, its properties, and the causes as (code, resource).
STOPPED = {
    "chain": (
        [app(), primitive("addr"), disabled("disk"), colocation("app", "addr"), colocation("addr", "disk")],
        {},
        {("disabled", "disk")},
    ),
    "order set": (
        [
            app(),
            primitive("a"),
            disabled("b"),
            element("rsc_order", resource_set("a", "b", sequential="false"), resource_set("app")),
        ],
        {},
        {("disabled", "b")},
    ),
    "colocation sets": (
        [
            app(),
            disabled("a"),
            element("rsc_colocation", resource_set("app"), resource_set("a"), score="INFINITY"),
        ],
        {},
        {("disabled", "a")},
    ),
    "group": ([group("g", disabled("a"), primitive("b"), app())], {}, {("disabled", "a")}),
    "disabled group": ([group("g", app(), target_role="Stopped")], {}, {("disabled", "g")}),
    "template": (
        [
            element("template", options("meta_attributes", {"target_role": "Stopped"}), id="base", **AGENT),
            element("primitive", id="app", template="base"),
        ],
        {},
        {("disabled", "app")},
    ),
    "a blocked start blocks a colocated one": (
        [
            disabled("disk"),
            primitive("addr"),
            app(monitor()),
            order("disk", "addr"),
            colocation("app", "addr"),
        ],
        {},
        {("disabled", "disk")},
    ),
    "two causes": (
        [disabled("app"), disabled("a"), order("a", "app")],
        {},
        {("disabled", "app"), ("disabled", "a")},
    ),
    "an optional ordering is no cause": (
        [disabled("app"), disabled("a"), order("a", "app", kind="Optional")],
        {},
        {("disabled", "app")},
    ),
    "one cause per node": (
        [app(), location("app", "n1"), node("n1"), node("n2", standby="on"), node("n3", online=False)],
        {},
        {("constraint", "app"), ("standby", ""), ("offline", "")},
    ),
    "finite negative scores": (
        [app(), location("app", "n1", -5), location("app", "n2", -5)],
        {},
        {("constraint", "app")},
    ),
    "date rule": (
        [app(), by_rule("app", element("date_expression", operation="gt", start="2001-01-01"))],
        {},
        {("constraint", "app")},
    ),
    "an expired rule is no cause": (
        [disabled("app"), by_rule("app", element("date_expression", operation="lt", end="2001-01-01"))],
        {},
        {("disabled", "app")},
    ),
    "pattern": (
        [app(), node("n1"), element("rsc_location", rsc_pattern="^[[:alpha:]]+p$", node="n1", score=NEVER)],
        {},
        {("constraint", "app")},
    ),
    "tag": (
        [
            app(),
            node("n1"),
            section("tags", element("tag", element("obj_ref", id="app"), id="t")),
            location("t", "n1"),
        ],
        {},
        {("constraint", "app")},
    ),
    "on-fail=stop": (
        [app(monitor(on_fail="stop")), failed("n1", "monitor", 7, 1, interval=10000), node("n2")],
        {},
        {("failed", "app")},
    ),
    "threshold": (
        [app(monitor(), migration_threshold=2), failed("n1", "monitor", 7, 2, interval=10000)],
        {},
        {("failed", "app")},
    ),
    "a failure below the threshold is no cause": (
        [
            app(monitor(), migration_threshold=3),
            failed("n1", "monitor", 7, 2, interval=10000),
            location("app", "n1"),
        ],
        {},
        {("constraint", "app")},
    ),
    "not configured": ([app(), failed("n1", "start", 6, "INFINITY"), node("n2")], {}, {("failed", "app")}),
    "apart": (
        [app(), primitive("a"), colocation("app", "a", NEVER), node("n1", result("a"))],
        {},
        {("apart", "app")},
    ),
    "no promotion score": (
        [app(), database(), colocation("app", "db-clone", with_rsc_role="Promoted"), with_database("n1")],
        {},
        {("promotion", "db-clone")},
    ),
    "a disabled clone has no promotion score": (
        [
            app(),
            database(target_role="Stopped"),
            order("db-clone", "app", first_action="promote", then_action="start"),
        ],
        {},
        {("disabled", "db-clone")},
    ),
    "an offline node does not hide a missing promotion score": (
        [
            app(),
            database(),
            colocation("app", "db-clone", with_rsc_role="Promoted"),
            node("n1"),
            node("n2", online=False),
        ],
        {},
        {("promotion", "db-clone"), ("offline", "")},
    ),
    "ticket": ([app(), element("rsc_ticket", rsc="app", ticket="site")], {}, {("ticket", "app")}),
    "defaults": (
        [app(), section("rsc_defaults", options("meta_attributes", {"target_role": "Stopped"}))],
        {},
        {("disabled", "")},
    ),
    "unmanaged": ([app(is_managed="false")], {}, {("unmanaged", "app")}),
    "utilization": (
        [app(options("utilization", {"cpu": 2}))],
        {"placement_strategy": "balanced"},
        {("room", "app")},
    ),
    "health": (
        [app(), node("n1", **{"#health-disk": "red"})],
        {"node_health_strategy": "migrate-on-red"},
        {("health", "")},
    ),
    "quorum": ([app()], {"quorum": False}, {("quorum", "")}),
    "opt-in": ([app()], {"symmetric_cluster": "false"}, {("opt-in", "app")}),
    "no fence device": ([app()], {"stonith_enabled": "true"}, {("no-fencing", "")}),
    "maintenance": ([app()], {"maintenance_mode": "true"}, {("maintenance", "")}),
    "stop-all": ([app()], {"stop_all_resources": "true"}, {("stop-all", "")}),
}

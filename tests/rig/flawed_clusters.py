"""Random clusters with a database on a file system, and with flaws whose consequences are known."""

from dataclasses import dataclass, field
from xml.etree import ElementTree as ET

from tests.rig.cib_states import clone, colocation, element, group, location, monitor, options, order, section

NODES = ("n1", "n2", "n3")


def resource(name, agent, **parameters):
    """A primitive with a monitor. agent: e.g. ocf:heartbeat:Dummy, or the type of a fence agent."""
    standard, provider, kind = agent.split(":") if ":" in agent else ("stonith", None, agent)
    pairs = (element("nvpair", name=key, value=value) for key, value in parameters.items())
    made = element("primitive", element("instance_attributes", *pairs), monitor(), id=name, type=kind)
    made.attrib.update({"class": standard} | ({"provider": provider} if provider else {}))
    return made


def disk(**parameters):
    values = {"device": "/dev/sdb1", "directory": "/srv/db", "fstype": "xfs"} | parameters
    return resource("disk", "ocf:heartbeat:Filesystem", **values)


def database():
    return resource("db", "ocf:heartbeat:redis", config="/srv/db/redis.conf")


def power_switch(**parameters):
    plugs = ";".join(f"{node}:{node[1]}" for node in NODES)
    return resource("pdu", "fence_apc", ip="192.0.2.9", pcmk_host_map=plugs, **parameters)


def bmcs(**parameters):
    return [
        resource(
            f"bmc-{node}", "fence_ipmilan", **{"ip": f"192.0.2.1{node[1]}", **parameters}, pcmk_host_list=node
        )
        for node in NODES
    ]


@dataclass
class FlawedCluster:
    """Without a flaw, every service survives. `front` needs `store`, and `other` needs nothing.

    broken: the services that cannot work.  doubtful: those that may not.
    """

    store: list = field(default_factory=lambda: [group("store", disk(), database())])
    devices: list = field(default_factory=lambda: [power_switch()])
    more: list = field(default_factory=list)
    properties: dict = field(default_factory=dict)
    broken: set = field(default_factory=set)
    doubtful: set = field(default_factory=set)
    has_bad_device: bool = False

    def save(self, path):
        front, other = (resource(name, "ocf:heartbeat:Dummy") for name in ("front", "other"))
        parts = [*self.devices, *self.store, front, other, order("store", "front"), *self.more]
        configuration = section(
            "configuration",
            section("crm_config", options("cluster_property_set", self.properties)),
            section("nodes", *(element("node", id=node[1], uname=node) for node in NODES)),
            section("resources", *(part for part in parts if not part.tag.startswith("rsc_"))),
            section("constraints", *(part for part in parts if part.tag.startswith("rsc_"))),
        )
        cib = section("cib", configuration, section("status"))
        cib.attrib.update({"validate-with": "pacemaker-3.9", "crm_feature_set": "3.16.1"})
        cib.attrib.update(admin_epoch="0", epoch="1", num_updates="0")
        path.write_bytes(ET.tostring(cib))
        return path

    # -- storage ------------------------------------------------------------------------------------

    def database_first(self):
        self.store = [group("store", database(), disk())]
        self.broken |= {"store", "front"}

    def cloned_xfs(self):
        self.store = [clone("store", group("both", disk(), database()))]
        self.broken |= {"store", "front"}

    def database_elsewhere(self):
        self.store = [disk(), group("store", database()), order("disk", "store")]
        self.store += [location("disk", "n1", 100), location("store", "n2", 100)]
        self.broken |= {"store", "front"}

    def no_ordering(self):
        self.store = [disk(), group("store", database()), colocation("store", "disk")]
        self.doubtful |= {"store", "front"}

    # -- fence devices ------------------------------------------------------------------------------

    def one_bmc_for_all(self):
        self.devices = [resource("bmc", "fence_ipmilan", ip="192.0.2.9", pcmk_host_list=" ".join(NODES))]
        self.has_bad_device = True

    def slow_switch(self):
        self.devices = [power_switch(delay=90)]
        self.has_bad_device = True

    def power_cycle(self):
        self.devices = bmcs(method="cycle")
        self.has_bad_device = True

    def no_device(self):
        self.devices = []

    # -- settings for which the audit has a fix, and what such a fix may uncover ----------------------

    def fencing_off(self):
        self.properties["stonith_enabled"] = "false"

    def all_stopped(self):
        self.properties["stop_all_resources"] = "true"

    def maintenance(self):
        self.properties["maintenance_mode"] = "true"

    def endless_starts(self):
        self.properties["start_failure_is_fatal"] = "false"

    def forgotten_ban(self):
        self.more.append(location("store", "n1", id="cli-ban-store-on-n1"))

    def pinned(self):
        self.more += [location("other", node, -50) for node in NODES[1:]]

    def nowhere(self):
        self.more += [location("other", node) for node in NODES]


STORAGE = ("database_first", "cloned_xfs", "database_elsewhere", "no_ordering")
DEVICES = ("one_bmc_for_all", "slow_switch", "power_cycle", "no_device")
SETTINGS = (
    "fencing_off",
    "all_stopped",
    "maintenance",
    "endless_starts",
    "forgotten_ban",
    "pinned",
    "nowhere",
)


def with_flaws(*flaws):
    cluster = FlawedCluster()
    for flaw in flaws:
        getattr(cluster, flaw)()
    return cluster


def random_flaws(random):
    """Two settings, and in half of the clusters each a flaw of the storage and one of the fence devices."""
    flaws = random.sample(SETTINGS, 2)
    for choices in (STORAGE, DEVICES):
        if random.random() < 0.5:
            flaws.append(random.choice(choices))
    return flaws

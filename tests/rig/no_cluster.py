"""What holds for a lab whose file disables the cluster."""

CLUSTER_DAEMONS = {"corosync", "pacemakerd", "pcsd"}


def daemons(lab, node):
    return CLUSTER_DAEMONS & set(lab.on(node, "ps", "-eo", "comm=").stdout.split())


def assert_healthy_without_cluster(lab):
    status = lab.json("status")
    assert (status["state"], status["problems"], status["cluster"]["enabled"]) == ("up", [], False)
    for node in status["nodes"]:
        assert daemons(lab, node["name"]) == set()
        assert not lab.on(node["name"], "test", "-e", "/etc/corosync/corosync.conf", check=False).ok

"""Which paths of the host `labctl podman` mounts. /usr stands for the host's, and /var for a node's."""

import pytest

from labctl.lab.podman_arguments import host_paths


@pytest.mark.parametrize(
    "line",
    [
        "cp node1:/var/log/x -",
        "container cp node1:/var/log node2:/var",
        "exec -it -w /var -e A=/var node1 ls --env-file /var",
        "--log-level debug exec -l ls /var",
        "run --rm --entrypoint /var/x --tmpfs=/var -v /var -v data:/var image grep -v /var:/var /var",
        "run --security-opt mask=/var --mount type=tmpfs,dst=/var image",
        "commit --change WORKDIR=/var node1",
        "ps --filter=volume=/var",
        "",
        "run -v",
    ],
)
def test_a_nodes_path_is_not_the_hosts(line):
    assert host_paths(line.split()) == []


@pytest.mark.parametrize(
    "line",
    [
        "cp node1:/var/log/x /usr/not-yet-there",
        "cp --overwrite /usr node1:/var",
        "exec --env-file /usr node1 ls /var",
        "run -itv/usr:/var:ro image ls /var",
        "run --rm -l a=/var --volume=/usr:/var image",
        "container create --mount type=bind,src=/usr,dst=/var image",
        "run -d oci-archive:/usr /var/program",
        "run --rootfs /usr /var/program",
        "build -v /usr:/var --build-arg A=/var .",
        "load --input=/usr",
        "--root /usr ps",
    ],
)
def test_the_hosts_paths_are_found(line):
    assert set(host_paths(line.split())) == {"/usr"}

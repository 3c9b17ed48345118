"""The schema of a lab file: the supported part of the Compose Specification, and x-lab.

Other keys of the specification are accepted and ignored, as are x- extensions where it allows them. Any other
key is an error. https://github.com/compose-spec/compose-spec/blob/main/spec.md
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, Final

from pydantic import BeforeValidator, ConfigDict, Field

from labctl.base.text import Text
from labctl.labfile.parser.compose_section import ComposeSection, words
from labctl.labfile.parser.mounts import EnvFiles, Environment, Sysctls, Volumes
from labctl.labfile.parser.ports import Published
from labctl.labfile.sections import LabSections, Mode, Role, Section, left_open
from labctl.labfile.values import (
    OPEN_ADDRESS,
    OPEN_SUBNET,
    Address,
    ClusterName,
    CorosyncName,
    Flag,
    HostName,
    HostPath,
    InterfaceName,
    NetworkName,
    NodeId,
    NodeName,
    PackageName,
    Size,
    Subnet,
    Votes,
)

# Keys of the specification that would change what a node is; ignoring them would mislead.
REFUSED: Final = dict.fromkeys(
    ("include", "extends", "network_mode"), Text("labctl does not support this Compose key")
)


class AttachmentForm(ComposeSection):
    """A service's interface in a network."""

    unused = words("aliases ipv6_address link_local_ips mac_address")
    quiet = words("driver_opts gw_priority priority")

    ipv4_address: Address = left_open(OPEN_ADDRESS)
    interface_name: InterfaceName = left_open("")


class NodeForm(Section):
    """services.NAME.x-lab: what labctl knows of a node beyond Compose."""

    role: Role = "member"
    cluster: ClusterName = left_open("")
    node_name: CorosyncName = left_open("")
    node_id: NodeId | None = None
    votes: Votes = 1
    mode: Mode = "container"
    aliases: tuple[NodeName, ...] = ()
    packages: tuple[PackageName, ...] = ()
    memory: Size | None = None
    cpus: Annotated[int, Field(strict=True, ge=1, le=256)] | None = None


def _named(value: object) -> object:
    """`networks: [a, b]` is short for a mapping without settings."""
    if isinstance(value, list) and all(isinstance(name, str) for name in value):
        return dict.fromkeys(value)
    return value


def _context(value: object) -> object:
    return {"context": value} if isinstance(value, str) else value


class BuildForm(ComposeSection):
    """services.NAME.build: an image of one's own, made from labctl's."""

    unused = words(
        """additional_contexts args cache_from cache_to dockerfile_inline entitlements extra_hosts isolation
        network no_cache platforms privileged provenance pull sbom secrets shm_size ssh target ulimits"""
    )
    quiet = words("labels tags")

    context: HostPath = "."
    dockerfile: HostPath = ""


Build = Annotated[BuildForm, BeforeValidator(_context, json_schema_input_type=str | BuildForm)]


class ServiceForm(ComposeSection):
    """A service: one node."""

    unused = words(
        """blkio_config cgroup_parent command configs cpu_count cpu_percent cpu_period cpu_quota
        cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec depends_on deploy
        develop device_cgroup_rules devices dns dns_opt dns_search entrypoint
        external_links extra_hosts gpus group_add healthcheck links mac_address mem_limit
        mem_reservation mem_swappiness memswap_limit models oom_kill_disable oom_score_adj
        pids_limit post_start pre_stop profiles provider read_only runtime scale secrets shm_size
        storage_opt ulimits use_api_socket user volumes_from working_dir"""
    )
    quiet = words(
        """annotations attach cap_add cap_drop cgroup container_name expose init ipc
        isolation label_file labels logging pid platform privileged pull_policy
        pull_refresh_after restart security_opt stdin_open stop_grace_period stop_signal tmpfs
        tty userns_mode uts"""
    )

    hostname: HostName = left_open("")
    domainname: HostName = "example.com"
    networks: Annotated[
        Mapping[str, AttachmentForm],
        BeforeValidator(_named, json_schema_input_type=Mapping[str, AttachmentForm] | list[str]),
    ] = Field(default_factory=dict)
    ports: tuple[Published, ...] = ()
    volumes: Volumes = ()
    env_file: EnvFiles = ()
    environment: Environment = Field(default_factory=dict)
    sysctls: Sysctls = Field(default_factory=dict)
    image: str = ""
    build: Build | None = None
    x_lab: NodeForm = Field(default_factory=NodeForm, alias="x-lab")


class SubnetForm(ComposeSection):
    """networks.NAME.ipam.config[0]."""

    unused = words("aux_addresses ip_range")

    subnet: Subnet = left_open(OPEN_SUBNET)
    gateway: Address | None = None


def _ipv4(value: object) -> object:
    """The subnets without those of IPv6, which a network of Compose may have as well."""
    if not isinstance(value, list):
        return value
    return [entry for entry in value if not (isinstance(entry, dict) and ":" in str(entry.get("subnet")))]


class IpamForm(ComposeSection):
    """networks.NAME.ipam."""

    quiet = words("driver options")

    config: Annotated[tuple[SubnetForm, ...], BeforeValidator(_ipv4), Field(min_length=1, max_length=1)] = (
        Field(default_factory=lambda: (SubnetForm(),))
    )


class NetworkForm(ComposeSection):
    """A network with its one IPv4 subnet."""

    unused = words("enable_ipv6 external")
    quiet = words("attachable driver driver_opts enable_ipv4 labels name")

    internal: Flag = False
    ipam: IpamForm = Field(default_factory=IpamForm)


class ComposeForm(ComposeSection):
    """The whole file."""

    unused = words("configs models secrets")
    quiet = words("version volumes")

    name: str | None = None
    services: Mapping[NodeName, ServiceForm]
    networks: Mapping[NetworkName, NetworkForm] = Field(default_factory=dict)
    x_lab: LabSections = Field(default_factory=LabSections, alias="x-lab")

    def members_first(self) -> list[tuple[str, ServiceForm]]:
        """The services in the order that gives the nodes their indexes."""
        return sorted(self.services.items(), key=lambda pair: pair[1].x_lab.role != "member")


class ComposePart(ComposeForm):
    """As much of the file as could be read."""

    model_config = ConfigDict(extra="ignore")

    services: Mapping[NodeName, ServiceForm] = Field(default_factory=dict)


def lab_schema() -> dict[str, Any]:
    """JSON Schema (draft 2020-12) of a complete compose.yaml as labctl reads it, for editors.

    An override file holds only what it changes, so its missing keys are no errors.
    """
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        **ComposeForm.model_json_schema(by_alias=True, mode="validation"),
        "title": "labctl's compose.yaml",
    }

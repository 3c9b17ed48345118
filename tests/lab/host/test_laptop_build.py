"""Builds on a laptop whose only way out is a proxy that requires a password and inspects TLS."""

import sys

import pytest

from labctl.host.mirror import VARIABLE as MIRROR
from labctl.labfile.family import load_family
from tests.rig.driver import ROOT
from tests.rig.laptop import NAME, PASSWORD, PROXY, Laptop, files_with_password
from tests.rig.tiny_images import empty_state, state_with_image

pytestmark = pytest.mark.minutes(2)

SUDOERS = """\
Defaults env_reset, !syslog, !pam_session, !pam_acct_mgmt, logfile={directory}/sudo.log, loglinelen=0
nobody ALL=NOPASSWD: ALL
"""
# The clone may be in a directory that only root can enter.
AS_USER = (
    "setpriv", "--reuid=nobody", "--clear-groups",
    "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search",
)  # fmt: skip
# What `up` does for a lab file's `build`. Arguments: FAMILY DIRECTORY
BUILD = """
import sys
from labctl.base.paths import image_store
from labctl.image import build, custom, store
family, directory = sys.argv[1:]
images = store.ImageStore(image_store())
wanted = custom.CustomImageSpec(build=f"{directory}/Containerfile", context=directory)
custom.custom_image(wanted, build.find_image(family, store=images), images, print)
"""


@pytest.fixture
def laptop(tmp_path):
    laptop = Laptop(tmp_path)
    laptop.sh("ip address add 198.51.100.1/24 dev wifi")  # no route and no name server
    laptop.serve("127.0.0.1")
    laptop.variables = {"http_proxy": PROXY, "https_proxy": PROXY}
    yield laptop
    laptop.close()


def trust_company(laptop):
    laptop.sh(f"cp {laptop.directory}/company.crt /usr/local/share/ca-certificates/")
    laptop.sh(f"cat {laptop.directory}/company.crt >>/etc/ssl/certs/ca-certificates.crt")


@pytest.mark.needs("sudo")
@pytest.mark.parametrize("authority", ["in the trust store", "in SSL_CERT_FILE"])
def test_a_users_first_build_reaches_the_mirror_and_no_log_has_the_password(laptop, authority):
    """The mirror is empty, so the build ends after its first download."""
    if authority == "in SSL_CERT_FILE":
        laptop.variables["SSL_CERT_FILE"] = str(laptop.directory / "company.crt")
    else:
        trust_company(laptop)
    (laptop.directory / "sudoers").write_text(SUDOERS.format(directory=laptop.directory))
    laptop.sh(f"install --mode=0440 {laptop.directory}/sudoers /etc/sudoers")
    with empty_state() as state:
        laptop.variables |= {**state.env, "LABCTL_VENV": sys.prefix, MIRROR: f"https://{NAME}/debian"}
        result = laptop.run(*AS_USER, ROOT / "lab", "build", "--family", "debian", check=False)
        assert f"https://{NAME}:443/debian/dists/bookworm/InRelease" in laptop.proxied(), result.stderr
        assert PASSWORD not in result.stdout + result.stderr
        assert files_with_password(state.root, laptop.directory / "sudo.log") == []


@pytest.mark.parametrize("proxy", ["in the environment", "in apt's configuration"])
def test_a_build_step_downloads_and_its_image_keeps_neither_proxy_nor_authority(laptop, proxy, image):
    if not load_family(family := image.rpartition(":")[2]).suite:
        pytest.skip("the test's build step uses apt")
    trust_company(laptop)
    if proxy == "in apt's configuration":
        laptop.variables = {}
        setting = f'Acquire::https::Proxy "{PROXY}";'
        laptop.sh(f"mkdir -p /etc/apt/apt.conf.d; echo '{setting}' >/etc/apt/apt.conf.d/99proxy")
    (laptop.directory / "www").mkdir()
    (laptop.directory / "www/sample").write_text("downloaded")
    download = f"/usr/lib/apt/apt-helper download-file https://{NAME}/sample /srv/sample"
    (laptop.directory / "www/Containerfile").write_text(f"FROM {image}\nRUN {download}\n")
    with state_with_image(image) as state:
        before = set(state.store.graph_root.glob("overlay/*"))
        laptop.run(sys.executable, "-c", BUILD, family, laptop.directory / "www", **state.env)
        layers = set(state.store.graph_root.glob("overlay/*")) - before
        added = [path for layer in layers for path in layer.glob("diff/**/*") if path.is_file()]
        assert [path.read_text() for path in added if path.name == "sample"] == ["downloaded"]
        authority = (laptop.directory / "company.crt").read_text().splitlines()[1]
        assert not any(authority.encode() in path.read_bytes() for path in added)
        records = [*state.store.graph_root.glob("overlay-*"), state.store.root / "logs", state.store.run_root]
        assert files_with_password(*layers, *records) == []

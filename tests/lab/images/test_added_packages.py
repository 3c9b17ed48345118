"""x-lab.packages adds and removes packages in a user's image, and changes nothing else in it."""

from __future__ import annotations

import pytest

from labctl.base.paths import image_store
from labctl.host.limits import container_limits, ulimit_options
from labctl.image.build import find_image
from labctl.image.custom import CustomImageSpec, custom_image
from labctl.image.store import ImageStore

pytestmark = pytest.mark.minutes(2)

USERS_IMAGE = r"""FROM {image}
RUN printf '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n' \
        > /etc/systemd/system/mine.service \
    && systemctl enable mine && systemctl disable rsyslog && echo key > /etc/corosync/authkey
"""
REPORT = """FROM {image}
RUN (for unit in mine rsyslog keepalived; do systemctl is-enabled $unit; done; cat /etc/corosync/authkey) \
    > /report/found && ! command -v mariadbd && command -v pcs
"""


def test_the_users_units_and_files_stay_and_the_new_service_is_not_enabled(image, tmp_path):
    store = ImageStore(image_store())
    base = find_image(image.rpartition(":")[2], store=store)
    file = tmp_path / "Containerfile"
    file.write_text(USERS_IMAGE.format(image=image))
    wanted = CustomImageSpec(
        build=str(file), context=str(tmp_path), packages=("keepalived", "-mariadb-server")
    )
    built = custom_image(wanted, base, store, print, for_lab=True)  # the next `down` removes it

    tag, options = "localhost/t-report", [*ulimit_options(container_limits()), "--no-cache"]
    with store.locked(print):
        text, volume = REPORT.format(image=built), f"--volume={tmp_path}:/report"
        store.build(tag, text, *options, volume, timeout=600, on_line=print).required()
        store.podman("rmi", "--no-prune", tag, timeout=60)
    assert (tmp_path / "found").read_text().split() == ["enabled", "disabled", "disabled", "key"]

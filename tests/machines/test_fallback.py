"""Families that work in containers, but not in virtual machines. The second lab of an exercise falls back."""

import pytest

from labctl.base.errors import FAILED
from labctl.lab import verdicts
from labctl.lab.down import labs
from labctl.lab.verdicts import AcceptanceVerdict, Combination
from tests.rig.broken_families import SECONDS, keep, up
from tests.rig.driver import Driver, labctl, refused
from tests.rig.small_course import EXERCISE, write_course

pytestmark = [pytest.mark.minutes(15), pytest.mark.alone]

NO_KERNEL = {"vm/packages.txt": "no-such-kernel\n"}
NO_BOOT = {"vm/root/usr/lib/labctl/vm-init": "#!/bin/sh\nexit 1\n"}


def start_exercise(lab, directory, **options):
    course = write_course(directory, needs=["vm"])
    return lab("exercise", EXERCISE, "--course", str(course), "--yes", timeout=3 * SECONDS, **options)


def test_a_named_family_is_not_replaced(debian, family, tmp_path):
    family("no-kernel", files=NO_KERNEL)
    keep(debian)
    up("t-named", "--family", "no-kernel", "--storage", "none")
    result = start_exercise(Driver("t-named"), tmp_path / "course", check=False)
    refused(result, FAILED, "no-such-kernel", fix="--family debian")
    assert labs() == ["t-named"]


def test_after_auto_it_gets_debian_if_the_kernel_or_the_boot_fails(debian, family, tmp_path):
    broken = {"no-kernel": NO_KERNEL, "no-boot": NO_BOOT}
    for name, files in broken.items():
        family(name, files=files)
        labctl("build", "--family", name, timeout=SECONDS)
    keep(debian)
    # Other tests prove Debian's machines, and its acceptance test would double the duration of this one.
    proven = Combination(family="debian", image=debian.id, driver="lio", mode="vm")
    verdicts.save(AcceptanceVerdict(combination=proven, passed=True))
    up("t-auto", "--storage", "none")
    first, second = Driver("t-auto"), Driver("t-auto-vm")
    assert first.json("status")["family"] == "no-kernel"

    said = start_exercise(first, tmp_path / "course").stderr
    for name in broken:
        logs = proven.model_copy(update={"family": name}).logs
        assert (logs / "error.log").is_file()
        assert str(logs) in said, "the output explains why the family has changed"
    assert "Kernel panic" in (logs / "error.log").read_text(), "the broken boot is not awaited in full"
    assert labs() == [first.name, second.name]
    assert (first.json("status")["family"], second.json("status")["family"]) == ("no-kernel", "debian")
    second("solve", timeout=SECONDS)
    second("check", timeout=SECONDS)

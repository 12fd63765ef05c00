"""Which distributions preflight accepts, from the text of their os-release."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.systems import UBUNTU_22_04, base_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.facts import read_os
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import blank, existing

MINT = 'ID=linuxmint;ID_LIKE="ubuntu debian";VERSION_ID={};VERSION_CODENAME=other;UBUNTU_CODENAME={}'
SYSTEMS = [
    ("ID=ubuntu;ID_LIKE=debian;VERSION_ID=26.04", "Debian", ""),
    ("ID=rhel;ID_LIKE=fedora;VERSION_ID=10.0", "RedHat", ""),
    ('ID=rocky;ID_LIKE="rhel centos fedora";VERSION_ID=10.1', "RedHat", ""),
    ('ID=almalinux;ID_LIKE="rhel centos fedora";VERSION_ID=10.2', "RedHat", ""),
    ("ID=debian;VERSION_ID=14", "Debian", "warning"),
    ("ID=debian;VERSION_CODENAME=forky", "Debian", "warning"),
    ("ID=ubuntu;VERSION_ID=25.10", "Debian", "warning"),
    ("ID=ubuntu;VERSION_ID=26.10", "Debian", "warning"),
    ("ID=rhel;VERSION_ID=11.0", "RedHat", "warning"),
    ("ID=ol;ID_LIKE=fedora;VERSION_ID=9.6;PLATFORM_ID=platform:el9", "RedHat", "warning"),
    ("ID=ol;ID_LIKE=fedora;VERSION_ID=10.1", "RedHat", "warning"),
    ('ID=centos;ID_LIKE="rhel fedora";VERSION_ID=10', "RedHat", "warning"),
    ("ID=raspbian;ID_LIKE=debian;VERSION_ID=12;VERSION_CODENAME=bookworm", "Debian", "warning"),
    (MINT.format("22.1", "noble"), "Debian", "warning"),
    (MINT.format("20.3", "focal"), "Debian", "fatal"),
    ("ID=ubuntu;VERSION_ID=21.10", "Debian", "fatal"),
    ("ID=raspbian;ID_LIKE=debian;VERSION_ID=11;VERSION_CODENAME=bullseye", "Debian", "fatal"),
    ("ID=ol;ID_LIKE=fedora;VERSION_ID=8.10;PLATFORM_ID=platform:el8", "RedHat", "fatal"),
    ('ID=centos;ID_LIKE="rhel fedora";VERSION_ID=7', "RedHat", "fatal"),
    ("ID=fedora;VERSION_ID=44", "RedHat", "fatal"),
    ("ID=amzn;ID_LIKE=fedora;VERSION_ID=2023;PLATFORM_ID=platform:al2023", "RedHat", "fatal"),
    ('ID=anolis;ID_LIKE="rhel fedora centos";VERSION_ID=23', "RedHat", "fatal"),
]


def system(folder: Path, release: str) -> dict[str, object]:
    host = FakeHost(folder)
    host.write("/etc/os-release", release.replace(";", "\n"))
    return {**read_os(host), "arch": "x86_64", "kernel": "6.12.0"}


@pytest.mark.parametrize(("release", "family", "level"), SYSTEMS)
def test_a_system_is_accepted_warned_about_or_refused(tmp_path: Path, release: str, family: str, level: str) -> None:
    new, running = blank(), existing()
    new.nodes["w1"]["os"] = running.nodes["w1"]["os"] = system(tmp_path, release)
    assert new.nodes["w1"]["os"]["family"] == family
    assert [finding.level for finding in new.findings("os")] == ([level] if level else [])
    assert [finding.level for finding in running.findings("os")] == (["warning"] if level else [])
    new.rules["allow_unsupported_os"] = True
    assert not new.findings("os")


def test_a_derivative_has_the_packages_of_its_base(tmp_path: Path) -> None:
    assert base_release(system(tmp_path, MINT.format("21.3", "jammy"))) == UBUNTU_22_04

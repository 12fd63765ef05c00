# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pins are compared with the tags of local repositories that stand in for upstream's."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from maintenance import pins as subject
from maintenance.pins import Pin


def publish(base: Path, repository: str, *tags: str) -> None:
    """Add tags to a bare repository. Listing them needs no commits."""
    folder = base / repository
    for name in ("objects", "refs"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    (folder / "HEAD").write_text("ref: refs/heads/main\n")
    with (folder / "packed-refs").open("a") as refs:
        refs.writelines(f"{'1' * 40} refs/tags/{tag}\n" for tag in tags)


@pytest.fixture
def upstream(tmp_path: Path) -> Path:
    for pin in subject.pins():
        publish(tmp_path, pin.repository, pin.tag)
    return tmp_path


@pytest.mark.parametrize("name", catalog.known_names())
def test_the_version_of_every_addon_is_checked(name: str) -> None:
    assert catalog.load(name).version in [pin.tag.removeprefix("v") for pin in subject.pins() if pin.name == name]


@pytest.mark.parametrize(
    ("pinned", "tags", "expected"),
    [
        ("v3.7.9", ["v3.7.13", "v3.7.10", "v3.6.20", "v3.10.0", "v3.8.1", "v4.0.0-rc.1"], ("v3.7.13", "v3.10.0")),
        ("falco-9.1.0", ["falco-9.2.0", "falco-talon-10.0.0", "v11.0.0", "latest"], ("", "falco-9.2.0")),
        ("v1.38.0-rc.0", ["v1.38.0-rc.1", "v1.38.0"], ("v1.38.0", "")),
        ("v1.9.1-flannel1", ["v1.9.1-flannel1", "v1.9.1-flannel2"], ("v1.9.1-flannel2", "")),
        ("v2.4.2", ["v2.4.2", "api/v3.0.0"], ("", "")),
    ],
)
def test_only_later_releases_of_the_same_product_count(pinned: str, tags: list[str], expected: tuple[str, str]) -> None:
    assert subject.updates(Pin("a", "a/a", pinned), tags, []) == expected


def test_newer_releases_are_listed(upstream: Path, capsys: pytest.CaptureFixture[str]) -> None:
    version = catalog.load("traefik").version
    patch = f"v{version.rpartition('.')[0]}.999"
    publish(upstream, "traefik/traefik", patch, "v99.0.0")
    assert subject.main(["--base", upstream.as_uri()]) == 0
    rows = [line.split() for line in capsys.readouterr().out.splitlines() if "/" in line]
    # The table of versions itself has several patch releases of some components.
    addon_rows = [row for row in rows if row[0] in catalog.known_names()]
    assert addon_rows == [["traefik", "traefik/traefik", f"v{version}", patch, "v99.0.0"]]
    assert [row[0] for row in rows if row[-1] != "-"] == ["traefik"]


def test_a_pin_that_cannot_be_checked_is_an_error(upstream: Path, capsys: pytest.CaptureFixture[str]) -> None:
    shutil.rmtree(upstream / "rook")
    (upstream / "cilium" / "cilium" / "packed-refs").unlink()
    assert subject.main(["--base", upstream.as_uri()]) == 1
    unreadable, missing = capsys.readouterr().err.splitlines()
    assert unreadable.startswith("rook-ceph: cannot read rook/rook: ")
    assert missing.startswith("cilium: cilium/cilium has no tag v")

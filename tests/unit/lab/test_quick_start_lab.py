# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make lab QUICK_START=1`. The end-to-end tests run the real `init`."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from lab import cli, nodes, quick_start, settings, version
from lab.errors import LabError
from lab.podman import Container
from lab.releases import DEFAULT
from lab.settings import CHECKOUT, Settings
from lab.shell import run


@pytest.fixture
def lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Settings:
    monkeypatch.setattr(quick_start, "CHECKOUT", tmp_path)
    return settings.load({"XDG_CACHE_HOME": str(tmp_path)})


def commands(checkout: Path, *words: str) -> str:
    """What make would run in a directory that has only the Makefile."""
    shutil.copy(CHECKOUT / "Makefile", checkout)
    return run(["env", "-i", f"PATH={os.environ['PATH']}", "make", "--dry-run", *words], cwd=checkout).stdout


def test_make_uses_the_inventory_from_init_until_the_lab_is_removed(
    lab: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    inventory = quick_start.directory(lab)
    option = f" -i {inventory.relative_to(tmp_path)} "
    first = commands(tmp_path, "lab", "QUICK_START=1")
    assert "lab quick-start" in first
    assert "lab up" not in first
    assert option in first
    inventory.mkdir(parents=True)
    assert commands(tmp_path, "lab") == first
    assert option in commands(tmp_path, "verify")
    monkeypatch.setattr(nodes, "down", lambda _lab: None)
    args = cli.parser().parse_args(["down"])
    args.run(lab, args)
    plain = commands(tmp_path, "lab")
    assert "lab up" in plain
    assert " -i inventories/lab " in plain
    assert commands(tmp_path, "lab", "QUICK_START=0") == plain


def test_a_lab_with_other_nodes_is_refused_unless_they_were_added_later(
    lab: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    existing = {name: Container(lab.node(name), "id", "running", "image", 0) for name in ("cp1", "w1", "pub1")}
    monkeypatch.setattr(quick_start, "containers", lambda _lab: existing)
    with pytest.raises(LabError, match=r"it also has w1\."):
        quick_start.require_no_other_lab(lab)
    quick_start.directory(lab).mkdir(parents=True)
    quick_start.require_no_other_lab(lab)


def test_a_pinned_version_is_updated_in_place(tmp_path: Path) -> None:
    path = tmp_path / version.SETTINGS_FILE
    path.parent.mkdir()
    path.write_text("---\n# The reason.\nkube_version: 1.36.3\nkube_local_proxy: true\n")
    assert version.recorded(tmp_path) == "1.36.3"
    version.record(tmp_path, DEFAULT)
    assert path.read_text() == f"---\n# The reason.\nkube_version: {DEFAULT}\nkube_local_proxy: true\n"

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The end-to-end tests' check of the package holds."""

from __future__ import annotations

import json
import threading
from collections.abc import Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from tests.e2e import holds
from tests.e2e.support import Site

INSTALLED = "kubeadm\t1.37.3-1.1\nkubectl\t1.37.2-1.1\nkubelet\t1.37.2-1.1"


def read(updated: tuple[str, ...], on_offer: tuple[str, ...] = holds.PACKAGES) -> holds.Holds:
    def simulation(names: tuple[str, ...]) -> str:
        return "\n".join(["Reading package lists...", *(f"Inst {name} [1] (2 lab [amd64])" for name in names)])

    return holds.parse_holds("\n---\n".join([INSTALLED, simulation(updated), simulation(on_offer)]))


def test_only_updates_of_the_three_packages_are_a_problem() -> None:
    assert read(("kubernetes-cni",)).problems() == []
    assert read(("kubelet",)).problems() == ["an OS update would install kubelet"]


def test_a_hold_proves_nothing_without_a_newer_version() -> None:
    assert read((), ("kubeadm", "kubectl")).problems() == ["no newer kubelet is on offer"]


def test_another_version_is_a_problem() -> None:
    assert read(()).problems("1.37.2") == ["kubeadm is at 1.37.3, not 1.37.2"]


@pytest.mark.slow
def test_the_holds_are_read_after_the_snapshot_and_when_a_manifest_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def events(*steps: tuple[str, str]) -> str:
        return "".join(json.dumps({"event": "step", "step": step, "node": node}) + "\n" for step, node in steps)

    done = threading.Event()

    def read_holds(_site: Site, names: Sequence[str] = ()) -> dict[str, holds.Holds]:
        if names:
            done.set()
        return dict.fromkeys(names or ["all"], read(()))

    monkeypatch.setattr(holds, "read_holds", read_holds)
    records = tmp_path / ".upgrades"
    records.mkdir()
    (records / "old.events").write_text(events((holds.STAGED, "cp3")))
    images = {"cp1": "image: old", "cp2": "image: old"}
    site = SimpleNamespace(inventory=tmp_path, on=lambda name, *_command: images[name])
    with holds.holds_during_upgrade(cast(Site, site), list(images)) as seen:
        (records / "new.events").write_text(events((holds.STAGED, "cp2"), ("gate", "cp1")) + '{"event": "st')
        images["cp2"] = ""
        assert done.wait(30)
    assert {step: list(nodes) for step, nodes in seen.items()} == {
        holds.STAGED: ["all"],
        holds.KUBEADM_INSTALLED: ["cp2"],
    }

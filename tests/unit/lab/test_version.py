# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes version of `make lab`."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from lab import artifacts, cli, conda, nodeimage, published, settings, version
from lab.components import Component
from lab.errors import LabError
from lab.podman import Container
from lab.releases import DEFAULT

PREBUILT = conda.NEWEST_KUBERNETES


class World:
    """A machine with micromamba, an empty cache, no lab and no access to upstream."""

    def __init__(self, tmp_path: Path, patch: pytest.MonkeyPatch) -> None:
        patch.setenv("XDG_CACHE_HOME", str(tmp_path))
        self.inventory, self.lab = tmp_path / "inventory", settings.load()
        self.upstream, self.micromamba, self.compiled = False, True, False
        self.state, self.running = "", ""
        self.bundles: list[str] = []
        patch.setattr(published, "answer", lambda: self.upstream)
        patch.setattr(conda, "available", lambda: self.micromamba)
        patch.setattr(conda.CondaKubernetes, "_make", lambda _self, work: self.micromamba or conda.install([], work))
        patch.setattr(Component, "is_built", lambda _self, _cache: self.compiled)
        patch.setattr(version, "containers", self._containers)
        patch.setattr(version, "inside", lambda *_args, **_options: self._manifest())
        patch.setattr(nodeimage, "ensure", lambda _lab: "image")
        patch.setattr(artifacts, "build_all", lambda _lab, versions, **_options: self.bundles.extend(versions))

    def _containers(self, lab: settings.Settings) -> dict[str, Container]:
        return {"cp1": Container(lab.node("cp1"), "id", self.state, "image", 0)} if self.state else {}

    def _manifest(self) -> str:
        return f"    image: registry.k8s.io/kube-apiserver:v{self.running}\n" if self.running else ""

    def prepare(self, named: str = "") -> str:
        """Run the command, and return the version that it has built and that the playbooks will use."""
        args = cli.parser().parse_args(["prepare", "--write", str(self.inventory), "--kube-version", named])
        assert args.run(self.lab, args) == 0
        assert (version.recorded(self.inventory) or DEFAULT) == self.bundles[-1]
        return self.bundles[-1]


@pytest.fixture
def world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> World:
    return World(tmp_path, monkeypatch)


def test_without_upstream_it_is_the_prebuilt_one(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    assert world.prepare() == PREBUILT
    assert f"Kubernetes {PREBUILT}, prebuilt by conda-forge" in capsys.readouterr().err
    assert InventoryManager(DataLoader(), [str(world.inventory)]).groups["all"].vars["kube_version"] == PREBUILT


def test_without_micromamba_the_default_is_compiled(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    world.micromamba = False
    assert world.prepare() == DEFAULT
    told = capsys.readouterr().err
    assert "needs micromamba" in told
    assert f"builds {DEFAULT} from source" in told


@pytest.mark.parametrize("reason", ["upstream", "compiled"])
def test_a_new_lab_has_the_default_if_that_is_quick(world: World, reason: str) -> None:
    world.prepare()
    setattr(world, reason, True)
    assert world.prepare() == DEFAULT


@pytest.mark.parametrize("named", [DEFAULT, "1.35.4"])
def test_a_named_version_is_used(world: World, named: str) -> None:
    assert world.prepare(named) == named


@pytest.mark.parametrize(("state", "running"), [("running", PREBUILT), ("running", ""), ("exited", "")])
def test_an_existing_lab_keeps_its_version(world: World, state: str, running: str) -> None:
    world.prepare()
    world.state, world.running, world.compiled = state, running, True
    assert world.prepare() == PREBUILT


@pytest.mark.parametrize("upgraded", [DEFAULT, "1.35.4", "1.38.0-rc.0"])
def test_the_inventory_follows_an_upgrade(world: World, upgraded: str) -> None:
    world.prepare()
    world.state, world.running = "running", upgraded
    assert world.prepare() == upgraded


@pytest.mark.parametrize(("named", "error"), [(DEFAULT, f"runs Kubernetes {PREBUILT}"), ("1.2", "does not know")])
def test_an_impossible_version_is_refused_before_any_build(world: World, named: str, error: str) -> None:
    world.state, world.running = "running", PREBUILT
    with pytest.raises(LabError, match=error):
        world.prepare(named)
    assert not world.bundles

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Enabling encryption: every API server can read what the others write, no matter where a run is killed."""

from __future__ import annotations

import contextlib
import itertools
import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import enable_plan as plans
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import kubeadm_edits as edits
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import EncryptionConfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.enable_host import EnablingHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.host import read_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    StaticPodRunner,
)
from ansible_collections.quorum.kubeadm.plugins.modules import encryption_enable as module
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.static_pods import FakeStaticPods

# What kubeadm wrote for a cluster that was created with encryption.
FILES = Path(__file__).parents[3] / "kubeadm_files"
MANIFEST, STORED = (FILES / "kube-apiserver").read_text(), (FILES / "kubeadm-config").read_text()
NO_KEYS = EncryptionConfig({"resources": []}, {})


def without(word: str, text: str) -> str:
    """The document without the list items that mention a word."""
    item = re.compile(r"^( +)- (?!command).*\n(?:\1  .*\n)*", re.MULTILINE)
    return item.sub(lambda found: "" if word in found.group() else found.group(), text)


PLAIN_MANIFEST, PLAIN_STORED = without("encryption", MANIFEST), without("encryption", STORED)


@pytest.mark.parametrize("also_without", ["encryption", "audit"])
def test_the_edited_files_are_those_that_kubeadm_writes(also_without: str) -> None:
    manifest, stored = without(also_without, PLAIN_MANIFEST), without(also_without, PLAIN_STORED)
    assert "encryption/" not in manifest + stored
    expected = [without("audit", text) if also_without == "audit" else text for text in (MANIFEST, STORED)]
    stored = stored.replace("  extraVolumes:\napiVersion", "apiVersion")
    assert [edits.encrypting_manifest(manifest), edits.encrypting_cluster_configuration(stored)] == expected


def test_a_stored_configuration_with_the_flag_is_accepted_in_any_syntax() -> None:
    text = STORED.replace("clusterName: kubernetes", "clusterName: &name !!str kubernetes")
    assert edits.encrypting_cluster_configuration(text) == text


def test_manual_edits_are_kept() -> None:
    def edited(text: str) -> str:
        return text.replace("    - --profiling=false\n", "    # debugging\n    - --profiling=true\n")

    assert edits.encrypting_manifest(edited(PLAIN_MANIFEST)).count("    # debugging\n") == 1
    assert edits.encrypting_manifest(edited(MANIFEST)) == edited(MANIFEST)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (MANIFEST.replace("config=/etc/kubernetes/encryption", "config=/etc/kms"), "custom encryption configuration"),
        (PLAIN_MANIFEST.replace("name: audit-log", "name: encryption"), "cannot be added safely"),
        (json.dumps({"spec": {"containers": [{"command": [API]}]}}), "cannot be added safely"),
        ("", "cannot be added safely"),
    ],
)
def test_a_manifest_that_cannot_be_edited_is_refused(text: str, words: str) -> None:
    with pytest.raises(RefusedError, match=words):
        edits.encrypting_manifest(text)


KUBEADM_CONFIG = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"


class PowerLossError(Exception):
    """The host stops in the middle of a step."""


class Pods(FakeStaticPods):
    """An API server that loads the encryption configuration when it starts. `tick` is called at every change."""

    def __init__(self, path: Path, tick: Callable[[], None]) -> None:
        super().__init__({API: PLAIN_MANIFEST}, instant=True)
        self.path, self.tick = path, tick
        self.loaded: EncryptionConfig | None = NO_KEYS

    def effect(self, words: str) -> None:
        super().effect(words)
        if API not in self.running:
            self.loaded = None
        elif words == f"start {API}":
            self.loaded = read_config(str(self.path), enabling=True) if edits.FLAG in self.files[API] else NO_KEYS
        self.tick()

    def write_manifest(self, component: str, text: str) -> None:
        self.tick()
        super().write_manifest(component, text)

    def host(self, *, check_mode: bool = False) -> EnablingHost:
        runner = StaticPodRunner(self, 0)
        return EnablingHost(
            runner,
            check_mode=check_mode,
            path=str(self.path),
            marker=f"{self.path.parent}/enabling",
            loaded=lambda _path: self.loaded,
        )


class Cluster:
    """Asserts after every change that no API server, running or joining, lacks a key that has encrypted a Secret."""

    def __init__(self, folder: Path, kills: tuple[int, ...] = ()) -> None:
        self.pods = {name: Pods(folder / name / "config.yaml", self.tick) for name in ("cp1", "cp2", "cp3")}
        config_map = {"metadata": {"resourceVersion": "7"}, "data": {"ClusterConfiguration": PLAIN_STORED}}
        self.stored = FakeApi({KUBEADM_CONFIG: config_map})
        self.kills, self.steps = kills, itertools.count()
        self.used: set[object] = set()

    def tick(self) -> None:
        running = [pods.loaded for pods in self.pods.values() if pods.loaded is not None]
        self.used |= {one.keys[0] for one in running if one.keys and one.encrypts}
        assert len(running) >= len(self.pods) - 1
        assert all(self.used <= set(one.keys) for one in running)
        if self.used:
            assert self.stored.objects[KUBEADM_CONFIG]["data"]["ClusterConfiguration"] == STORED
            assert [request.body["metadata"] for request in self.stored.writes] == [{"resourceVersion": "7"}]
            assert all(edits.FLAG in text for pods in self.pods.values() for text in pods.aside.values())
        if next(self.steps) in self.kills:
            raise PowerLossError

    def seen(self) -> list[plans.ServerEncryption]:
        hosts = {name: pods.host() for name, pods in self.pods.items()}
        return [
            plans.ServerEncryption(name, host.mode(), (host.config() or NO_KEYS).keys) for name, host in hosts.items()
        ]

    def run(self) -> None:
        """The playbook's steps."""
        plan = plans.plan_enabling(self.seen())
        for name in plan.decrypt:
            self.pods[name].host().decrypt(None if name == plan.donor else self.pods[plan.donor].host().config())
        plans.require_modes(self.seen(), (plans.DECRYPTING, plans.ENCRYPTING), "encrypt")
        self.pods["cp1"].host().store(self.stored)
        for name in plan.encrypt:
            self.pods[name].host().encrypt()
        plans.require_modes(self.seen(), (plans.ENCRYPTING,), "rewrite")
        for pods in self.pods.values():
            pods.host().finish()


@pytest.mark.slow
@pytest.mark.parametrize("kills", [(), *((step,) for step in range(24)), *((step, step + 2) for step in range(24))])
def test_a_run_that_is_killed_anywhere_is_finished_by_the_next(tmp_path: Path, kills: tuple[int, ...]) -> None:
    cluster = Cluster(tmp_path, kills)
    for _kill in kills:
        with contextlib.suppress(PowerLossError):
            cluster.run()
    cluster.run()
    assert len({pods.path.read_text() for pods in cluster.pods.values()}) == 1
    for pods in cluster.pods.values():
        assert (pods.files, pods.aside) == ({API: MANIFEST}, {})
        assert read_config(str(pods.path)).keys == tuple(cluster.used), "a rotation accepts the file"
        assert [(file.name, file.stat().st_mode & 0o777) for file in pods.path.parent.iterdir()] == [
            ("config.yaml", 0o600)
        ]
    again = plans.plan_enabling(cluster.seen())
    assert (again.decrypt, again.encrypt, again.makes) == ((), (), False)


def test_check_mode_changes_nothing(tmp_path: Path) -> None:
    pods = Cluster(tmp_path).pods["cp1"]
    assert pods.host(check_mode=True).decrypt(None)
    assert (pods.files, list(tmp_path.iterdir())) == ({API: PLAIN_MANIFEST}, [])


def test_an_api_server_that_does_not_start_is_rolled_back(tmp_path: Path) -> None:
    pods = Cluster(tmp_path).pods["cp1"]
    pods.ill.add(MANIFEST)
    with pytest.raises(CommandError, match="rolled back"):
        pods.host().decrypt(None)
    assert (pods.files, pods.host().mode()) == ({API: PLAIN_MANIFEST}, plans.PLAINTEXT)


def test_no_step_is_taken_early(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    host = cluster.pods["cp1"].host()
    assert not host.store(cluster.stored)
    with pytest.raises(RefusedError, match="has not started with the encryption key"):
        host.encrypt()
    host.decrypt(None)
    with pytest.raises(RefusedError, match="not safe to encrypt") as caught:
        plans.require_modes(cluster.seen(), (plans.DECRYPTING, plans.ENCRYPTING), "encrypt")
    assert caught.value.where == "cp2, cp3"
    with pytest.raises(RefusedError, match="not fully enabled"):
        read_config(host.path)


def test_different_keys_are_refused_without_showing_them(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    for name in ("cp1", "cp2"):
        cluster.pods[name].host().decrypt(None)
    with pytest.raises(RefusedError, match="different encryption configurations") as caught:
        plans.plan_enabling(cluster.seen())
    host = cluster.pods["cp1"].host()
    (secret,) = (host.config() or NO_KEYS).secrets.values()
    assert secret not in json.dumps([caught.value.result(), module.query(host)])


def test_a_key_in_use_is_never_replaced(tmp_path: Path) -> None:
    cluster, other = Cluster(tmp_path), Cluster(tmp_path / "other")
    cluster.run()
    other.run()
    pods = cluster.pods["cp1"]
    pods.path.write_text(other.pods["cp1"].path.read_text())
    with pytest.raises(RefusedError, match="a restart would lose it"):
        pods.host().decrypt(None)
    pods.path.unlink()
    pods.loaded = None
    with pytest.raises(InputError, match="cannot be read"):
        pods.host().decrypt(None)


def test_another_unfinished_operation_is_refused(tmp_path: Path) -> None:
    pods = Cluster(tmp_path).pods["cp1"]
    pods.aside["etcd"] = "a manifest"
    with pytest.raises(RefusedError, match="Another operation"):
        pods.host().mode()

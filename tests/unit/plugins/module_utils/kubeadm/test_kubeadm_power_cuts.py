# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a power cut at any point of an init or a join, the rerun finishes it, and keeps every key that was in use."""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import KUBELET_CONF, MARKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import damaged_files as files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import etcd_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.advice import NODE_IS_READY
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.resumed_join import when_node_is_lost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import (
    KubeadmCommand,
    marker_text,
    plan_kubeadm,
)
from tests.unit.doubles.clock import FakeClock
from tests.unit.doubles.killed import Killed
from tests.unit.plugins.module_utils.host.test_damaged_files import complete, kubeconfig
from tests.unit.plugins.module_utils.kubeadm import test_etcd_certificates as etcd
from tests.unit.plugins.module_utils.kubeadm.test_etcd_certificates import node  # noqa: F401 - a fixture
from tests.unit.plugins.module_utils.kubeadm.test_kubeadm_run import (
    EXTERNAL,
    INIT,
    JOIN,
    JOIN_CONTROL_PLANE,
    FakeNode,
    run,
)

ETCD_LOG = "/var/lib/etcd/member/wal/0.wal"
KUBELET_FILES = (files.KUBELET_FLAGS, files.INSTANCE_CONFIG, files.KUBELET_CONFIG)
CLUSTER, SERIALS = "Cluster", itertools.count()
Files = dict[str, str]


class Disk(FakeNode):
    """A node whose kubeadm writes in upstream's order, syncs nothing, and keeps or fails on the files that exist."""

    def __init__(self, contents: Files, writes_until_cut: int = -1) -> None:
        super().__init__(contents)
        self.unsynced: set[str] = set()
        self.writes_left = writes_until_cut

    def _change(self) -> None:
        self.writes_left -= 1
        if self.writes_left == -1:
            raise Killed

    def remove(self, path: str) -> None:
        super().remove(path)
        self._change()

    def sync(self) -> None:
        self.unsynced.clear()

    def _write(self, path: str, text: str) -> None:
        self.files[path] = text
        self.unsynced.add(path)
        self._change()

    def body(self, path: str) -> str:
        return self.files[path].split("\n")[1]

    def _ensure(self, paths: tuple[str, ...], body: str) -> None:
        is_new = not any(map(self.exists, paths))
        for path in reversed(paths):
            if is_new:
                self._write(path, complete(path, body))
            assert self.files.get(path) in (complete(path, body), kubeconfig(body, embeds=False)), f"cannot use {path}"

    def _ensure_key(self, pair: tuple[str, ...]) -> None:
        self._ensure(pair, self.body(pair[0]) if self.exists(pair[0]) else f"Key{next(SERIALS)}")

    def _control_plane(self) -> None:
        for pair, leaves in files.SIGNED_BY.items():
            self._ensure_key(pair)
            for leaf in leaves:
                self._ensure(leaf, self.body(pair[0]))
        for path in files.KUBECONFIGS[:4]:
            self._ensure((path,), self.body(files.CLUSTER_CA[0]))
        for path in files.MANIFESTS:
            self._write(path, complete(path))

    def execute(self, command: KubeadmCommand, documents: list[Any], timeout: float) -> tuple[int, str]:
        if command.issues:
            self.files |= {
                path: complete(path, f"Key{serial}") for serial in [next(SERIALS)] for path in command.issues
            }
            self._change()
            return 0, ""
        is_init, is_worker = command.arguments == ("init",), documents[0].keys().isdisjoint(["controlPlane"])
        if is_init:
            self._control_plane()
            self._ensure((KUBELET_CONF,), self.body(files.CLUSTER_CA[0]))
        elif is_worker:
            self._ensure(files.CLUSTER_CA[:1], CLUSTER)
        else:
            for path in files.SHARED_KEYS:
                self._write(path, complete(path, CLUSTER))
            self._control_plane()
        self._start_kubelet(has_etcd=is_init or not is_worker, bootstraps=not is_init)
        return 0, ""

    def _start_kubelet(self, *, has_etcd: bool, bootstraps: bool) -> None:
        signer = self.body(files.CLUSTER_CA[0])
        for path in KUBELET_FILES:
            self._write(path, complete(path))
        self._ensure(files.KUBELET_SERVING, "Self")
        if self.files.get(KUBELET_CONF) == kubeconfig(signer, embeds=False) and not bootstraps:
            assert self.exists(KUBELET_CERTIFICATE), "the kubelet has no credentials"
        if bootstraps:
            self._write(KUBELET_CONF, kubeconfig(signer, embeds=False))
        self._ensure((KUBELET_CERTIFICATE,), signer)
        if has_etcd:
            self.files[ETCD_LOG] = "synced by etcd"
        self._write(KUBELET_CONF, kubeconfig(signer, embeds=False))

    def after_boot(self, chance: random.Random, mixtures: int) -> Iterator[Files]:
        """All unsynced files share one fate, or each has its own."""
        for fate in (*range(5), *[None] * mixtures):
            contents = dict(self.files)
            for path in sorted(self.unsynced & set(contents)):
                text = contents.pop(path)
                left = (text, None, "", "\0" * len(text), text[:12])[chance.randrange(5) if fate is None else fate]
                contents |= {} if left is None else {path: left}
            yield contents


def site(disk: Disk, action: str, documents: list[dict[str, Any]]) -> None:
    if action == "init":
        run(disk, "ca", documents)
    run(disk, action, documents)


def cuts(start: Files, action: str, documents: list[dict[str, Any]]) -> Iterator[Disk]:
    """The node after each change, and just after the run has succeeded."""
    for writes in itertools.count():
        disk = Disk(start, writes)
        with suppress(Killed):
            site(disk, action, documents)
        yield disk
        if disk.writes_left >= 0:
            return


def assert_rerun_finishes(contents: Files, action: str, documents: list[dict[str, Any]], used: Files) -> None:
    disk = Disk(contents)
    site(disk, action, documents)
    assert files.read_damaged(disk.read_text) == {}
    assert all(map(disk.exists, files.FROM_JOIN))
    assert not disk.exists(MARKER)
    assert not disk.unsynced
    if ETCD_LOG in used:
        assert [disk.files[path] for path in files.SHARED_KEYS] == [used[path] for path in files.SHARED_KEYS]


@pytest.mark.parametrize(("action", "documents"), [("init", INIT), ("join", JOIN), ("join", JOIN_CONTROL_PLANE)])
def test_rerun_finishes_after_a_cut_at_any_point(action: str, documents: list[dict[str, Any]]) -> None:
    chance = random.Random(66)
    for disk in cuts({}, action, documents):
        for contents in disk.after_boot(chance, mixtures=2):
            assert_rerun_finishes(contents, action, documents, disk.files)


def unsynced_init(**changes: str) -> Files:
    """What an earlier release could leave: it did not sync the keys before etcd started."""
    disk = Disk({})
    site(disk, "init", INIT)
    del disk.files[ETCD_LOG]
    return disk.files | {MARKER: marker_text("init", 0)} | changes


@pytest.mark.parametrize("path", files.SHARED_KEYS)
def test_unused_key_is_replaced_with_all_that_it_has_signed(path: str) -> None:
    assert_rerun_finishes(unsynced_init(**{path: ""}), "init", INIT, {})


@pytest.mark.parametrize("path", files.CLUSTER_CA)
def test_repair_survives_a_second_cut(path: str) -> None:
    for disk in cuts(unsynced_init(**{path: ""}), "init", INIT):
        assert_rerun_finishes(disk.files, "init", INIT, disk.files)


def test_empty_ca_without_a_marker_is_replaced() -> None:
    assert_rerun_finishes(dict.fromkeys(files.CLUSTER_CA, ""), "init", INIT, {})


@pytest.mark.parametrize("pair", files.SIGNED_BY)
@pytest.mark.parametrize("lost", [("", ""), ("whole", "\0"), (None, "whole"), (None, None)])
def test_key_is_never_replaced_once_etcd_has_data(pair: tuple[str, str], lost: tuple[str | None, ...]) -> None:
    changed = unsynced_init() | {ETCD_LOG: "data"} | dict(zip(pair, lost))
    contents = {path: text for path, text in changed.items() if text is not None}
    disk = Disk(contents)
    with pytest.raises(RefusedError, match=r"etcd has data.*PKI archive"):
        site(disk, "init", INIT)
    assert disk.files == contents


def test_key_is_never_replaced_once_the_api_server_may_have_used_an_external_etcd() -> None:
    with pytest.raises(RefusedError, match="may be in use"):
        plan_kubeadm(Disk(unsynced_init(**{files.SERVICE_ACCOUNTS[1]: ""})), "init", EXTERNAL)


def test_ca_of_a_finished_node_is_not_replaced_while_its_etcd_disk_is_not_mounted() -> None:
    contents = unsynced_init(**dict.fromkeys(files.CLUSTER_CA, ""))
    del contents[MARKER]
    with pytest.raises(RefusedError, match="may be in use"):
        plan_kubeadm(Disk(contents), "ca", INIT)


def test_ca_that_the_operator_may_have_supplied_is_not_replaced() -> None:
    cert, key = files.CLUSTER_CA
    with pytest.raises(RefusedError, match="copy it again"):
        plan_kubeadm(Disk({cert: complete(cert), key: complete(key)[:40]}), "ca", INIT)


@pytest.mark.parametrize("path", files.FROM_JOIN)
def test_worker_with_a_damaged_file_joins_again(path: str) -> None:
    disk = Disk({})
    site(disk, "join", JOIN)
    assert_rerun_finishes(disk.files | {path: ""}, "join", JOIN, {})


def test_resumed_join_waits_only_for_its_node_to_be_lost() -> None:
    clock, errors = FakeClock(), [NODE_IS_READY, NODE_IS_READY, "the token has expired", NODE_IS_READY]

    def join() -> list[str]:
        raise CommandError("kubeadm failed", found=errors.pop(0))

    with pytest.raises(CommandError, match="expired"):
        when_node_is_lost(join, polling.Clock(clock.now, clock.sleep))


def test_upgrade_deletes_a_damaged_instance_configuration() -> None:
    assert plan_kubeadm(Disk({files.INSTANCE_CONFIG: ""}), "upgrade_node", []).discard == (files.INSTANCE_CONFIG,)


def test_etcd_machine_repairs_its_certificates_but_not_a_used_ca(node: etcd.Node) -> None:  # noqa: F811 - a fixture
    node.files |= dict.fromkeys(files.ETCD_CA, "")
    assert etcd.do(node, "etcd_ca")[-1] == "generate the etcd CA"
    etcd.do(node, "etcd_certs")
    node.files |= {ETCD_LOG: "data", "/etc/kubernetes/pki/etcd/peer.key": ""}
    assert etcd.do(node, "etcd_certs") == ["generate the etcd-peer certificate"]
    node.files[files.ETCD_CA[1]] = ""
    with pytest.raises(RefusedError, match="etcd has data"):
        etcd_certificates.plan_etcd_certificates(node, "etcd_ca", etcd.DOCUMENTS, etcd.NONE)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every module that starts or replaces a stacked etcd member leaves it guarded, and verify reports one that is not."""

from __future__ import annotations

import io
import json
from contextlib import nullcontext, redirect_stdout
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
import yaml
from ansible.module_utils.testing import patch_module_args

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_start import ENVIRONMENT, MANIFEST
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import (
    ETCD_INITIAL,
    MARKER,
    read_kubernetes,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import member_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import ETCD, StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import start_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.etcd_start import check_etcd_start
from ansible_collections.quorum.kubeadm.plugins.modules import etcd_guard, kubeadm, static_pods
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.module_utils.etcd_manifests import ALONE, GUARDED, JOINED, UID, command, manifest, run_member
from tests.unit.plugins.module_utils.fake_host import FakeHost, tree
from tests.unit.plugins.modules.test_static_pods import CONFIG

WAL = "/var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal"


class Pods(FakeStaticPods):
    """Static pods whose etcd manifest is a file on the host."""

    def __init__(self, host: FakeHost) -> None:
        super().__init__({ETCD: manifest(ALONE)}, instant=True)
        self.host, self.generated = host, {ETCD: manifest(ALONE)}
        self.probe_results: list[str] = []

    def manifests(self) -> dict[str, str]:
        text = self.host.read_text(MANIFEST)
        return {} if text is None else {ETCD: text}

    def write_manifest(self, component: str, text: str) -> None:
        self.host.write(MANIFEST, text)

    def health_problem(self, component: str, manifest: str) -> str:
        return self.probe_results.pop(0) if len(self.probe_results) > 1 else "".join(self.probe_results)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    made = FakeHost(tmp_path)
    monkeypatch.setattr(member_flags, "WATCH_SECONDS", 0)
    monkeypatch.setattr(etcd_guard, "Host", lambda: made)
    monkeypatch.setattr(KubeadmHost, "real", lambda _self, path: made.real(path))
    for module in (etcd_guard, kubeadm, static_pods):
        monkeypatch.setattr(module, "StaticPodHost", lambda: Pods(made))
        monkeypatch.setattr(module, "operation", lambda _seconds: nullcontext())
    return made


def run_module(module: ModuleType, args: dict[str, Any], *, check: bool = False) -> dict[str, Any]:
    """Run the module in this process, where the host has been replaced with a fake."""
    printed = io.StringIO()
    with patch_module_args({**args, "_ansible_check_mode": check}), redirect_stdout(printed), pytest.raises(SystemExit):
        module.main()
    return dict(json.loads(printed.getvalue()))


def pod(host: FakeHost) -> tuple[Any, list[str]]:
    """Return the pod's UID and command."""
    parsed = yaml.safe_load(host.read_text(MANIFEST) or "")
    return parsed["metadata"].get("uid"), parsed["spec"]["containers"][0]["command"]


@pytest.mark.parametrize("flags", [ALONE, JOINED])
@pytest.mark.parametrize(("module", "args"), [(etcd_guard, {}), (static_pods, {"config": CONFIG})])
def test_a_running_member_is_guarded_under_its_own_uid_once(
    host: FakeHost, flags: tuple[str, ...], module: ModuleType, args: dict[str, Any]
) -> None:
    before = tree(Path(run_member(host, flags).root))
    predicted = run_module(module, args, check=True)
    assert tree(Path(host.root)) == before
    result = run_module(module, args)
    assert (result["changed"], result["steps"]) == (True, [member_flags.STEP])
    assert result == predicted
    assert pod(host) == (UID, command(GUARDED))
    assert not run_module(module, args)["changed"]


@pytest.mark.parametrize(("action", "flags"), [("init", ALONE), ("join", JOINED)])
def test_init_and_join_end_with_the_guard(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch, action: str, flags: tuple[str, ...]
) -> None:
    def run_kubeadm(*_args: object, **_options: object) -> list[str]:
        run_member(host, flags)
        return []

    monkeypatch.setattr(kubeadm, "run_plan", run_kubeadm)
    result = run_module(kubeadm, {"action": action, "config": CONFIG, "token": "abcdef.0123456789abcdef"})
    assert result["steps"][-1] == member_flags.STEP
    assert pod(host) == (UID, command(GUARDED))


def test_a_restore_starts_the_member_guarded(host: FakeHost) -> None:
    pods = Pods(host)
    pods.aside[ETCD] = manifest(ALONE)
    start_pods(StaticPodRunner(pods, 1), [ETCD], wait=False)
    assert pod(host) == (None, command(GUARDED))


def test_a_member_that_is_down_needs_no_uid(host: FakeHost) -> None:
    host.write(MANIFEST, manifest(ALONE))
    assert run_module(etcd_guard, {})["changed"]
    assert pod(host) == (None, command(GUARDED))


@pytest.mark.parametrize("marker", ['{"action": "init"}', '{"action": "join"}', "damaged"])
def test_a_first_start_keeps_the_flags_that_it_needs(host: FakeHost, marker: str) -> None:
    run_member(host, JOINED).write(MARKER, marker)
    assert not run_module(etcd_guard, {})["changed"]
    assert read_kubernetes(host)["etcd_start"] is None


def test_a_member_is_never_restarted_for_the_guard(host: FakeHost) -> None:
    run_member(host, ALONE, in_pod=False)
    result = run_module(etcd_guard, {})
    assert result["failed"]
    assert "the pod UID of process 200 is unknown" in result["msg"]
    assert host.read_text(MANIFEST) == manifest(ALONE)


def test_a_manifest_in_another_format_is_refused(host: FakeHost) -> None:
    host.write(MANIFEST, "spec: {containers: [{command: [etcd, --name=cp2]}]}\n")
    assert "as kubeadm writes them" in run_module(etcd_guard, {})["msg"]


def test_a_member_that_was_healthy_has_to_stay_so(host: FakeHost) -> None:
    pods = Pods(run_member(host, ALONE))
    pods.probe_results = ["", "it is not running"]
    with pytest.raises(CommandError, match="etcd did not become healthy"):
        member_flags.guard_and_watch(host, StaticPodRunner(pods, 0))


def verify(host: FakeHost, **healthy: bool) -> list[tuple[str, str]]:
    """Return the verify rows for this host as cp2, given these etcd members."""
    etcd = {"linearizable": True, "members": [{"name": name, "healthy": value} for name, value in healthy.items()]}
    rows = check_etcd_start({"cp2": {"kubernetes": read_kubernetes(host)}}, ["cp1", "cp2"], etcd if healthy else {})
    return [(row.status, f"{row.found}. {row.next_step}") for row in rows]


@pytest.mark.parametrize(("flags", "risk"), [(ALONE, "would bootstrap a new"), (JOINED, "would rejoin and vote")])
def test_verify_warns_until_the_member_is_guarded(host: FakeHost, flags: tuple[str, ...], risk: str) -> None:
    run_member(host, flags).write(WAL, "")
    ((status, text),) = verify(host, cp1=True, cp2=True)
    assert (status, risk in text, "quorum.kubeadm.site" in text) == ("warn", True, True)
    run_module(etcd_guard, {})
    assert [status for status, _text in verify(host, cp1=True, cp2=True)] == ["ok"]


def test_verify_warns_about_an_unfinished_bootstrap_of_an_external_member(host: FakeHost) -> None:
    host.write(ENVIRONMENT, "")
    host.write(WAL, "")
    assert verify(host, cp2=True)[0][0] == "ok"
    host.write(ETCD_INITIAL, 'ETCD_INITIAL_CLUSTER_STATE="new"\n')
    assert "would bootstrap" in verify(host, cp2=True)[0][1]


def test_verify_warns_about_an_edit_that_the_uid_holds_back(host: FakeHost) -> None:
    run_member(host, ALONE).write(WAL, "")
    run_module(etcd_guard, {})
    host.write(MANIFEST, (host.read_text(MANIFEST) or "").replace("- etcd\n", "- etcd\n    - --log-level=debug\n"))
    ((status, text),) = verify(host, cp2=True)
    assert (status, "--log-level. Delete the uid line" in text) == ("warn", True)


def test_verify_explains_a_member_without_data(host: FakeHost) -> None:
    host.write(MANIFEST, manifest(GUARDED))
    host.write("/var/lib/etcd/member/snap/db", "")
    ((status, text),) = verify(host, cp1=True, cp2=False)
    assert (status, "has no data" in text, "replace_node -i INVENTORY -e nodes=cp2" in text) == ("fail", True, True)
    assert "start the other members first" in verify(host)[0][1]
    assert verify(host, cp1=True)[0][0] == "ok", "a machine that has not joined yet"


def test_verify_suspects_a_split_when_the_members_with_data_do_not_respond(host: FakeHost) -> None:
    host.write(MANIFEST, manifest(GUARDED))
    host.write(WAL, "")
    ((status, text),) = verify(host, cp1=True)
    assert (status, "possible split brain: cp1 is a cluster of one" in text) == ("fail", True)

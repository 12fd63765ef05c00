# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The static_pods module on a simulated host: what is checked before anything stops, and what is left behind."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import MARKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    StaticPodRunner,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.containerd import ContainerdImage
from ansible_collections.quorum.kubeadm.plugins.modules import static_pods as subject
from tests.unit.doubles.kubeadm_in_place import run_in_place
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.modules.support import run_module

CONFIG = [{"kind": "InitConfiguration"}, {"kind": "ClusterConfiguration"}]


def manifests(version: str) -> dict[str, str]:
    return {name: f"  - image: registry.example/{name}:{version}\n" for name in COMPONENTS}


OLD, NEW = manifests("1"), manifests("2")


class FakeKubeadmHost:
    """The host that kubeadm runs on. `lock`: the action that it was locked for."""

    def __init__(self, files: dict[str, str], log: list[str]) -> None:
        self.files = files
        self.log = log
        self.locks: list[Any] = []
        self.code = 0

    def __call__(self, lock: Any = None) -> FakeKubeadmHost:
        self.locks.append(lock)
        return self

    def exists(self, path: str) -> bool:
        return path in self.files

    def read_text(self, path: str) -> str | None:
        return self.files.get(path)

    def read(self, path: str) -> str:
        return self.files[path]

    def write(self, path: str, text: str, mode: int) -> None:
        assert mode == 0o600
        self.log.append(f"mark {json.loads(text)['action']}")
        self.files[path] = text

    def remove(self, path: str) -> None:
        self.log.append("remove_marker")
        self.files.pop(path, None)

    def kubeadm(self, argv: list[str], document: str, _timeout: float) -> tuple[int, str]:
        assert json.loads(document.split("---", maxsplit=1)[0]) == CONFIG[0]
        self.log.append(" ".join(argv))
        return self.code, "no key, token abcdef.0123456789abcdef"


class ControlPlaneHost:
    """The simulated host."""

    def __init__(self) -> None:
        self.pods = FakeStaticPods(OLD, instant=True)
        self.pods.generated = dict(NEW)
        self.node = FakeKubeadmHost({subject.CA_KEY: ""}, self.pods.log)
        self.images = {f"registry.example/{name}:{version}" for name in COMPONENTS for version in "12"}

    @property
    def log(self) -> list[str]:
        """Without the handling of saved manifests, which has its own tests."""
        return [entry for entry in self.pods.log if entry.split()[0] not in ("copy", "remove", "forget")]

    def run(self, check: bool = False, **params: Any) -> dict[str, Any]:
        given = {
            "config": CONFIG,
            "kubeadm": "/usr/bin/kubeadm",
            "restart": [],
            "renew_certificates": True,
            "timeout": 0,
        }
        return subject.run(SimpleNamespace(params={**given, **params}, check_mode=check))


@pytest.fixture(name="fake_host")
def replace_host(monkeypatch: pytest.MonkeyPatch) -> ControlPlaneHost:
    fake_host = ControlPlaneHost()

    @contextmanager
    def operation(_seconds: float) -> Iterator[int]:
        fake_host.pods.log.append("lock")
        yield 7

    def have(*_words: Any) -> SimpleNamespace:
        return SimpleNamespace(images=lambda: {ref: ContainerdImage("sha256:0", True) for ref in fake_host.images})

    monkeypatch.setattr(subject, "StaticPodHost", lambda: fake_host.pods)
    monkeypatch.setattr(subject, "KubeadmHost", fake_host.node)
    monkeypatch.setattr(subject, "run_on_copy", run_in_place)
    monkeypatch.setattr(subject, "Containerd", have)
    monkeypatch.setattr(subject, "operation", operation)
    return fake_host


def test_change_from_lock_to_end(fake_host: ControlPlaneHost) -> None:
    result = fake_host.run()
    stops = ["stop kube-scheduler", "stop kube-controller-manager", "stop kube-apiserver", "stop etcd"]
    starts = [f"start {name}" for name in COMPONENTS]
    renewal = "/usr/bin/kubeadm certs renew all"
    assert fake_host.log == ["lock", "mark upgrade", *stops, renewal, *starts, "remove_marker"]
    assert fake_host.node.locks == [7]
    assert (result["changed"], result["components"], result["touches_etcd"]) == (True, list(COMPONENTS), True)
    assert result["steps"][0] == "stop kube-scheduler"
    assert set(result["seconds"]) == {"stop", "start"}
    assert result["resumed"] is False
    assert result["diff"] == {"before": "".join(OLD.values()), "after": "".join(NEW.values())}
    assert fake_host.pods.asked_for == [("/usr/bin/kubeadm", CONFIG, subject.KUBEADM_SECONDS)]


def test_check_mode_reports_the_same_and_changes_nothing(fake_host: ControlPlaneHost) -> None:
    predicted = fake_host.run(check=True)
    assert fake_host.log == []
    assert fake_host.pods.files == OLD
    assert fake_host.node.locks == [None]
    real = fake_host.run()
    for key in ("changed", "steps", "components", "touches_etcd", "resumed", "diff"):
        assert predicted[key] == real[key]
    again = fake_host.run()
    assert (again["changed"], again["steps"], fake_host.run(check=True)["changed"]) == (False, [], False)


def test_unchanged_pods_set_no_marker(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.reset(NEW)
    fake_host.images.clear()
    result = fake_host.run()
    assert fake_host.log == ["lock"]
    assert (result["changed"], result["seconds"], result["diff"]) == (False, {}, {"before": "", "after": ""})


def test_missing_image_stops_nothing(fake_host: ControlPlaneHost) -> None:
    fake_host.images -= {"registry.example/etcd:2", "registry.example/kube-apiserver:2"}
    with pytest.raises(RefusedError) as caught:
        fake_host.run()
    assert caught.value.found == "registry.example/etcd:2, registry.example/kube-apiserver:2"
    assert "nothing was stopped" in caught.value.what
    assert fake_host.log == ["lock"]
    assert fake_host.pods.files == OLD


def test_a_pinned_etcd_image_is_pulled_before_anything_stops(
    fake_host: ControlPlaneHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_host.images.remove("registry.example/etcd:2")
    monkeypatch.setattr(subject, "pull_if_missing", lambda *_arguments: "not found")
    with pytest.raises(RefusedError, match="etcd:2: not found"):
        fake_host.run()
    assert fake_host.pods.files == OLD
    fake_host.pods.log.clear()
    monkeypatch.setattr(subject, "pull_if_missing", lambda _host, image: fake_host.pods.log.append(image))
    assert ETCD in fake_host.run()["components"]
    assert fake_host.log[:2] == ["lock", "registry.example/etcd:2"]


def test_image_of_an_unchanged_component_is_not_checked(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.generated = {**OLD, API: NEW[API]}
    fake_host.images = {"registry.example/kube-apiserver:2"}
    assert fake_host.run()["components"] == [API]


@pytest.mark.parametrize(("wanted", "key", "renews"), [(True, True, True), (False, True, False), (True, False, False)])
def test_certificates_are_renewed_if_requested_and_possible(
    fake_host: ControlPlaneHost, wanted: bool, key: bool, renews: bool
) -> None:
    if not key:
        del fake_host.node.files[subject.CA_KEY]
    fake_host.run(renew_certificates=wanted)
    assert ("/usr/bin/kubeadm certs renew all" in fake_host.log) is renews


def test_no_renewal_without_a_restart(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.reset(NEW)
    fake_host.pods.aside = {ETCD: OLD[ETCD]}
    assert fake_host.run()["resumed"] is True
    assert fake_host.log == ["lock", "mark upgrade", "remove_marker"]


def test_failed_renewal_is_rolled_back_and_leaves_no_marker(fake_host: ControlPlaneHost) -> None:
    fake_host.node.code = 1
    with pytest.raises(
        CommandError,
        match=r"could not renew the certificates \(exit 1\); "
        r"the control plane was rolled back to its previous manifests",
    ):
        fake_host.run()
    assert fake_host.pods.files == OLD
    assert MARKER not in fake_host.node.files


def test_marker_stays_after_a_failed_rollback_until_a_call_succeeds(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.ill = {NEW[API], OLD[API]}
    with pytest.raises(CommandError, match="the rollback also failed"):
        fake_host.run()
    assert json.loads(fake_host.node.files[MARKER])["action"] == "upgrade"
    fake_host.pods.ill = set()
    result = fake_host.run()
    assert (result["changed"], result["resumed"]) == (True, True)
    assert MARKER not in fake_host.node.files


def test_leftover_marker_is_removed(fake_host: ControlPlaneHost, monkeypatch: pytest.MonkeyPatch) -> None:
    """If a call is killed after finishing its work, the node would otherwise count as unfinished forever."""

    def killed(_host: Any) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as patched:
        patched.setattr(subject, "remove_marker", killed)
        with pytest.raises(KeyboardInterrupt):
            fake_host.run()
    assert (fake_host.pods.aside, MARKER in fake_host.node.files) == ({}, True)
    predicted, result = fake_host.run(check=True), fake_host.run()
    assert MARKER not in fake_host.node.files
    for one in (predicted, result):
        assert (one["changed"], one["resumed"]) == (False, True)
    assert fake_host.run()["resumed"] is False


def test_marker_of_another_action_stays(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.reset(NEW)
    fake_host.node.files[MARKER] = json.dumps({"action": "join"})
    assert fake_host.run()["resumed"] is False
    assert MARKER in fake_host.node.files


def test_requested_restart(fake_host: ControlPlaneHost) -> None:
    fake_host.pods.reset(NEW)
    result = fake_host.run(restart=[API], renew_certificates=False)
    assert (result["components"], result["touches_etcd"]) == ([API], False)
    assert fake_host.log == ["lock", "mark upgrade", "stop kube-apiserver", "start kube-apiserver", "remove_marker"]


def test_timeout_limits_every_wait(fake_host: ControlPlaneHost, monkeypatch: pytest.MonkeyPatch) -> None:
    given: list[float] = []

    def change(pods: Any, timeout: float) -> StaticPodRunner:
        given.append(timeout)
        return StaticPodRunner(pods, timeout)

    monkeypatch.setattr(subject, "StaticPodRunner", change)
    fake_host.run(timeout=33)
    assert given == [33]


@pytest.mark.system  # The module creates its scratch directory under /run.
def test_module_errors_have_four_parts() -> None:
    failed = run_module("static_pods", {"config": CONFIG, "kubeadm": "/nowhere/kubeadm"}, check=True)
    assert failed["failed"]
    assert "/nowhere/kubeadm init phase control-plane all --dry-run" in failed["error"]["where"]
    assert "is not installed" in failed["error"]["found"]
    assert (
        "value of restart must be one or more of" in run_module("static_pods", {"config": [], "restart": ["x"]})["msg"]
    )

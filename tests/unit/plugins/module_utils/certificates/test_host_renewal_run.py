# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renewals on a simulated host, including interrupted ones."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    STAGES,
    CaStatus,
    KubeletCredentials,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from tests.unit.doubles.killed import Killed
from tests.unit.fake_renewal_host import NOW, PODS, FakeRenewalHost

ENDED = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(hours=1))


def test_check_mode_reports_the_steps() -> None:
    fake = FakeRenewalHost()
    said = fake.plan().steps()
    fake.run(STAGES)
    done = [change for change in fake.changes if change.startswith("renew ")]
    assert done == [step.partition(" (")[0] for step in said if step.startswith("renew ")]
    assert [step for step in said if step.startswith("restart ")] == [f"restart {name}" for name in PODS]
    assert f"start {' '.join(PODS)}" in fake.changes


def test_second_run_has_nothing_to_do() -> None:
    fake = FakeRenewalHost(kubelet=ENDED)
    fake.run(STAGES)
    assert fake.plan().steps() == []
    before = list(fake.changes)
    fake.run(STAGES)
    assert fake.changes == before


def test_renew_all_includes_what_is_not_due() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    fake.run(STAGES, renew_all=True)
    assert all(one.serial.startswith("new-") for one in fake.certificates.values())
    assert fake.plan().steps() == []


def with_a_new_name(**more: Any) -> FakeRenewalHost:
    """The inventory lists an additional name for the API server."""
    fake = FakeRenewalHost(left=timedelta(days=200), api_names=frozenset({"cp1", "k8s.example.com"}), **more)
    fake.certificates["apiserver"] = replace(fake.certificates["apiserver"], names=frozenset({"cp1"}))
    return fake


def test_a_certificate_that_lacks_a_name_is_made_anew_and_served() -> None:
    fake = with_a_new_name()
    assert fake.plan().steps() == ["renew apiserver (not valid for k8s.example.com)", "restart kube-apiserver"]
    fake.run(STAGES)
    assert fake.certificates["apiserver"].names == {"cp1", "k8s.example.com"}
    assert fake.plan().steps() == []


def test_a_certificate_that_could_not_get_a_name_stays_in_use() -> None:
    fake = with_a_new_name(broken="apiserver")
    with pytest.raises(CommandError, match="did not renew apiserver; the previous files were restored"):
        fake.run(STAGES)
    assert (fake.certificates["apiserver"].serial, fake.certificates["apiserver"].key_matches) == (
        "old-apiserver",
        True,
    )
    assert not [change for change in fake.changes if change.startswith("stop")]


@pytest.mark.parametrize("kubelet", [None, ENDED])
def test_interrupted_run_is_finished_by_the_next(kubelet: KubeletCredentials | None) -> None:
    undisturbed = FakeRenewalHost(kubelet=kubelet)
    undisturbed.run(STAGES)
    count = len(undisturbed.changes)
    assert count > 30
    for number in range(1, count + 1):
        fake = FakeRenewalHost(kubelet=kubelet, kill_at=number)
        with pytest.raises(Killed):
            fake.run(STAGES)
        fake.kill_at = 0
        fake.run(STAGES)
        assert fake.plan().steps() == [], f"killed before {undisturbed.changes[number - 1]}"
        assert fake.kubelet == undisturbed.kubelet
        assert all(one.serial.startswith("new-") and one.key_matches for one in fake.certificates.values())
        ports = {one.location.port: one.serial for one in fake.certificates.values() if one.location.port}
        assert fake.in_use == ports
        assert (fake.folders, fake.stopped_pods, fake.marker) == ({}, (), "")


def test_interrupted_run_does_not_renew_twice() -> None:
    fake = FakeRenewalHost(kill_at=9)
    with pytest.raises(Killed):
        fake.run(STAGES)
    made = [change for change in fake.changes if change.startswith("renew ")]
    fake.kill_at = 0
    fake.run(STAGES)
    again = [change for change in fake.changes if change.startswith("renew ")]
    assert made
    assert len(again) == len(set(again))


def test_refused_run_changes_nothing() -> None:
    fake = FakeRenewalHost(kubelet=ENDED)
    fake.cas["ca"] = CaStatus(NOW + timedelta(days=5), True)
    before = fake.facts()
    with pytest.raises(RefusedError, match="nothing was changed"):
        fake.run(STAGES)
    assert fake.changes == []
    assert fake.facts() == before


def test_kubeadm_error_restores_the_files() -> None:
    fake = FakeRenewalHost(broken="etcd-peer")
    with pytest.raises(CommandError, match="did not renew etcd-peer; the previous files were restored"):
        fake.run(STAGES)
    peer = fake.certificates["etcd-peer"]
    assert (peer.serial, peer.key_matches) == ("old-etcd-peer", True)
    assert not [change for change in fake.changes if change.startswith(("stop", "forget"))]


def test_kubeadm_that_renews_nothing_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without the CA key, kubeadm prints "Detected external ca" and exits 0."""
    fake = FakeRenewalHost()
    monkeypatch.setattr(fake, "kubeadm", lambda _words: (0, "Detected external ca, ... can't be renewed"))
    with pytest.raises(CommandError, match="did not renew"):
        fake.run(STAGES)


def test_old_files_are_kept_until_the_new_ones_are_served() -> None:
    fake = FakeRenewalHost(silent="apiserver")
    with pytest.raises(CommandError) as caught:
        fake.run(STAGES)
    assert "served: old-apiserver, in the file: new-" in caught.value.found
    assert fake.folders
    fake.silent = ""
    # The pods already have the new files and only the served certificate differs, so the restart must be requested
    # explicitly.
    fake.restart(["kube-apiserver"])
    fake.run(["proof"])
    assert fake.folders == {}


def test_files_and_pods_are_separate_stages() -> None:
    fake = FakeRenewalHost()
    fake.run(["files"])
    assert not [change for change in fake.changes if change.startswith("stop")]
    assert fake.plan().restarts == PODS
    fake.run(["pods", "proof"])
    assert fake.plan().steps() == []


def test_workers_old_certificate_is_moved_after_the_join_is_marked() -> None:
    fake = FakeRenewalHost(roles=("worker",), kubelet=ENDED)
    fake.run(["kubelet"])
    assert fake.changes == ["mark join", "stop kubelet", "move kubelet.conf", "move kubelet-client-*.pem"]
    assert fake.marker == "join"


def test_expired_kubelet_certificate_is_replaced_in_two_steps() -> None:
    """A kubelet with an expired certificate exits immediately and would never start the static pods."""
    fake = FakeRenewalHost(kubelet=ENDED)
    fake.run(["files"])
    assert fake.changes[-2:] == ["kubeconfig kubelet", "restart kubelet"]
    fake.run(["pods", "proof"])
    assert fake.folders, "it tells that the kubelet's part goes on"
    assert fake.plan().kubelet == "finalize"
    fake.run(["kubelet", "proof"])
    assert fake.changes[-3:-1] == ["kubelet-finalize enable-client-cert-rotation", "restart kubelet"]
    assert fake.plan().steps() == []
    assert fake.kubelet is not None
    assert (fake.kubelet.has_conf, fake.kubelet.embedded, fake.kubelet.rotated) == (True, False, True)


def test_waits_for_static_pods_even_without_a_restart() -> None:
    """If the kubelet could not start before the renewal, it starts the pods only now."""
    fake = FakeRenewalHost(left=timedelta(days=200), kubelet=ENDED)
    fake.run(["files", "pods", "proof"])
    assert fake.settled
    assert not [change for change in fake.changes if change.startswith("stop")]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""restore_cluster_plan with a real backup: refusals on the controller, and resuming an interrupted run."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import cluster_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import initial_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import HostKeys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import ETCD_CA
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.restore_cluster_plan import plan
from tests.unit.released_backup import PKI, RETIRED, ROTATED, SECRETS, without, write_archive, write_snapshot

ADDRESSES = {"cp1": "192.0.2.11", "cp2": "192.0.2.12", "etcd1": "192.0.2.61", "etcd2": "192.0.2.62"}
EXTERNAL = ["etcd1", "etcd2"]
Plan = Callable[..., dict[str, Any]]


@pytest.fixture
def planned(tmp_path: Path) -> Plan:
    snapshot = write_snapshot(tmp_path)

    def run(
        pki: Mapping[str, str] = PKI,
        data: Mapping[str, Any] | None = None,
        skew: float = 0,
        cp1: Mapping[str, Any] | None = None,
        **changed: Any,
    ) -> dict[str, Any]:
        options = {
            "snapshot": str(snapshot),
            "pki_archive": str(write_archive(tmp_path, pki)),
            "first": "cp1",
            "kube_version": "1.36.3",
            "hosts": ["cp1", "cp2"],
            "control_planes": ["cp1", "cp2"],
            "addresses": ADDRESSES,
            "acknowledge": "lost-cp1,cp2",
            "min_revision": "",
            "ignore_keys": [""],
            "encryption_at_rest": True,
            "custom_encryption": False,
            "data_register": "seen",
        }
        results = {name: {"etcd": (data or {}).get(name, {}), "clock": time.time() + skew} for name in ADDRESSES}
        results["cp1"].update(cp1 or {})
        return plan({**options, **changed}, {name: {"seen": result} for name, result in results.items()})

    return run


def refusal(planned: Plan, *arguments: Any, **options: Any) -> str:
    with pytest.raises(KubeadmError) as error:
        planned(*arguments, **options)
    return str(error.value)


def test_stacked_etcd_starts_on_the_first_control_plane(planned: Plan) -> None:
    result = planned(first="cp2")
    assert result["members"] == {"cp2": "https://192.0.2.12:2380"}
    assert (result["retired_keys"], result["warnings"], result["ca_pem"]) == ((), (), PKI["pki/ca.crt"])


def test_external_etcd_needs_no_etcd_ca(planned: Plan) -> None:
    assert planned(without(PKI, ETCD_CA[1]), hosts=EXTERNAL)["prepare"] == ("etcd1", "etcd2")
    assert "missing: pki/etcd/ca.key" in refusal(planned, without(PKI, ETCD_CA[1]))


def test_archive_of_an_etcd_machine_is_refused(planned: Plan) -> None:
    assert "archive of a control plane node" in refusal(planned, {name: PKI[name] for name in ETCD_CA}, hosts=EXTERNAL)


def test_retired_key_is_used_and_never_returned(planned: Plan) -> None:
    result = planned(ROTATED)
    assert result["retired_keys"] == ("key1",)
    assert not [text for text in (*SECRETS.values(), "PRIVATE KEY") if text in json.dumps(result)]


@pytest.mark.parametrize("lost", [(RETIRED,), (RETIRED, "encryption/config.yaml")])
def test_missing_key_is_refused_even_without_the_confirmation(planned: Plan, lost: tuple[str, ...]) -> None:
    pki = without(ROTATED, *lost)
    assert "secretbox:key1, which is missing" in refusal(planned, pki, acknowledge="")
    assert "ignored" in planned(pki, ignore_keys=["secretbox:key1"])["warnings"][0]
    assert "not checked" in planned(pki, custom_encryption=True)["warnings"][0]


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ({"encryption_at_rest": False}, "kube_control_plane_encryption_at_rest: true"),
        ({"skew": 86400}, "the Ansible host's clock"),
        ({"acknowledge": ""}, "-e confirm=lost-cp1,cp2"),
        ({"snapshot": ""}, "-e snapshot=PATH"),
        ({"snapshot": __file__}, "not a complete etcd snapshot"),
        ({"first": "etcd1"}, "Set restore_host to one of cp1, cp2"),
        ({"min_revision": "-1"}, "not an etcd revision"),
    ],
)
def test_bad_input_is_refused(planned: Plan, options: dict[str, Any], text: str) -> None:
    assert text in refusal(planned, **options)


def test_snapshot_of_a_newer_etcd_is_refused() -> None:
    """upgrade_etcd runs before upgrade, so a snapshot taken between the two cannot be used for a rollback."""
    backup = cluster_plan.BackupFiles("5" * 64, 9, "3.7.0", {}, HostKeys(None))
    with pytest.raises(KubeadmError, match="before etcd was upgraded"):
        cluster_plan.plan_cluster_restore([], backup, cluster_plan.ClusterRestoreRequest("cp1", "3.6.16"), 0, "t")


def test_etcd_machine_with_other_data_is_refused(planned: Plan) -> None:
    assert "nodes=etcd2" in refusal(planned, data={"etcd2": {"data": True}}, hosts=EXTERNAL)


def test_interrupted_run_continues_with_its_token(planned: Plan) -> None:
    first = planned(hosts=EXTERNAL)
    record = {"source": f"snapshot:{first['sha256']}", "members": initial_cluster(first["members"])}
    record["token"] = first["token"]
    data = {"etcd1": {"data": True, "record": record}, "etcd2": {"phase": "prepared", "restored": record}}
    again = planned(data=data, hosts=EXTERNAL)
    assert (again["token"], again["prepare"]) == (first["token"], ())


def test_run_resumes_after_the_first_control_plane_has_started_on_this_snapshot(planned: Plan) -> None:
    first, started = planned(), {"pods": {"known": ["etcd", "kube-apiserver"]}}
    record = {
        "source": f"snapshot:{first['sha256']}",
        "members": initial_cluster(first["members"]),
        "token": first["token"],
    }
    data = {"cp1": {"data": True, "record": record}}
    assert planned(data=data, cp1=started)["resumes"]
    assert not planned(data=data)["resumes"]
    assert not planned(data=data, cp1={**started, "unfinished": ["join"]})["resumes"]
    assert not planned(data={"cp1": {"data": True, "record": {**record, "source": "snapshot:other"}}}, cp1=started)[
        "resumes"
    ]
    assert first["ends_rotation"]
    assert not planned(data=data, cp1={**started, "unfinished": ["ca-rotation"]})["ends_rotation"]


def test_other_version_than_the_backup_is_named_before_and_after_the_confirmation(planned: Plan) -> None:
    expected = "kube_version is 1.36.8, but the backup is from Kubernetes 1.36.3"
    assert expected in refusal(planned, kube_version="1.36.8", acknowledge="")
    (warning,) = planned(kube_version="1.36.8")["warnings"]
    assert warning.startswith(expected)
    assert warning.endswith("-e kube_version=1.36.3")
    assert planned(kube_version="v1.36.3")["warnings"] == ()

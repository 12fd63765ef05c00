# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a real etcd does without its data, with and without the guard, and how a split brain is reported."""

from __future__ import annotations

import shutil

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import parse_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.split_findings import split_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import with_guard
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.manifest_flags import flag
from tests.integration.etcd_cluster import EtcdCluster, Make, eventually
from tests.integration.servers import LOOPBACK, free_port

NAMES = ("cp1", "cp2", "cp3")


def grow(cluster: EtcdCluster, name: str) -> None:
    """Add members the way kubeadm join does."""
    cluster.add_learner(name)
    cluster.start(name)
    (learner,) = (raw["ID"] for raw in cluster.api("cp1").members()["members"] if raw.get("isLearner"))

    def promoted() -> bool:
        try:
            cluster.api("cp1").call("cluster/member/promote", {"ID": learner})
        except KubeadmError:
            return False
        return True

    eventually(promoted, bool)
    cluster.wait(name)


def lose_data(cluster: EtcdCluster, name: str) -> None:
    cluster.members[name].kill()
    shutil.rmtree(cluster.directory / name)


def start_guarded(cluster: EtcdCluster, name: str) -> None:
    """Start a member with the flags of the guarded manifest."""
    members = ",".join(f"{one.name}={one.peer_url}" for one in cluster.members.values())
    flags = (
        f"initial-advertise-peer-urls={cluster.members[name].peer_url}",
        f"initial-cluster={members}",
        f"name={name}",
    )
    manifest = with_guard("".join(f"    - --{one}\n" for one in flags))
    cluster.start(name, flag(manifest, "initial-cluster-state"), flag(manifest, "initial-cluster"))


@pytest.mark.parametrize("names", [NAMES[:1], NAMES])
def test_a_guarded_member_starts_with_its_data_and_never_without(make: Make, names: tuple[str, ...]) -> None:
    cluster = make(*names)
    cluster.put("cp1", "/registry/before", 1)
    cluster.members["cp1"].kill()
    start_guarded(cluster, "cp1")
    cluster.wait("cp1")
    assert not cluster.api("cp1").empty("/registry/")

    lose_data(cluster, "cp1")
    for _attempt in range(2):  # the first one leaves an empty database behind
        start_guarded(cluster, "cp1")
        server = cluster.members["cp1"].server
        assert server is not None
        assert server.process.wait(30) == 1
        assert "cannot fetch cluster info from peer urls" in server.log.read_text()
    assert not list((cluster.directory / "cp1").rglob("*.wal"))


@pytest.mark.parametrize("same_id", [True, False])
def test_a_member_that_has_bootstrapped_again_is_reported_from_either_side(make: Make, same_id: bool) -> None:
    """A cluster that grew from cp1 has the same ID that cp1 gets when it bootstraps again."""
    cluster = make("cp1") if same_id else make(*NAMES)
    for name in NAMES[1:] if same_id else ():
        grow(cluster, name)
    cluster.put("cp1", "/registry/before", 1)
    urls = [cluster.members[name].url for name in NAMES]
    assert eventually(cluster.info, lambda result: result["etcd"]["healthy_voters"] == 3)["etcd"]["findings"] == []

    cluster.stop()
    lose_data(cluster, "cp1")
    # Keep its peers away. With the same cluster ID, they may overwrite its log, or crash on what it answers.
    cluster.flags = ["--listen-peer-urls", f"https://{LOOPBACK}:{free_port()}"]
    cluster.start("cp1", "new", f"cp1={cluster.members['cp1'].peer_url}")
    cluster.flags = []
    cluster.wait("cp1")
    assert cluster.api("cp1").empty("/registry/")
    stray = cluster.info(urls[:1])
    for name in NAMES[1:]:
        cluster.start(name)
    for name in NAMES[1:]:
        cluster.wait(name)

    real = eventually(lambda: cluster.info(urls[::-1]), lambda result: result["etcd"]["healthy_voters"] >= 2)
    assert (stray["etcd"]["cluster_id"] == real["etcd"]["cluster_id"]) is same_id
    assert [member["healthy"] for member in real["etcd"]["members"]] == [False, True, True]
    finding = real["etcd"]["findings"][0]
    assert (finding["level"], finding["member"]) == ("fatal", "")
    through_stray = cluster.info(urls)
    assert through_stray["failed"]
    for text in (str(finding), through_stray["msg"]):
        assert f"(members: cp1) answers on {urls[0]}" in text
        assert "(members: cp1, cp2, cp3) answers on" in text
        assert "troubleshooting.md#split-brain" in text
    assert cluster.gate("restart", "cp2", urls[::-1]).get("failed")
    assert split_findings({"cp1": parse_etcd_status(stray), "cp2": parse_etcd_status(real)})

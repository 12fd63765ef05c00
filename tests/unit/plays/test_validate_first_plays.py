# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Anything that a later stage would refuse must be refused by --check, and before the first change.

Each case has a fault that only a later stage of its playbook would hit. A new playbook needs either a case or an entry
in ONE_STAGE. tests/consistency/test_late_refusals.py keeps new assertions out of the later stages.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import RULES_FILE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from tests.consistency.repo import entry_playbooks
from tests.unit import rotation_world
from tests.unit.plays import test_restore_plays as restores
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_encryption_plays import unencrypted
from tests.unit.plays.test_endpoint_plays import moving
from tests.unit.plays.test_move_plays import readdressed
from tests.unit.plays.test_pod_network_plays import flannel_cluster
from tests.unit.plays.test_power_plays import powered
from tests.unit.plays.test_renewal_plays import look
from tests.unit.plays.test_rotation_plays import seen
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.preflight_world import MACHINES, PLANES, WORKERS, World, blank_node
from tests.unit.released_backup import ROTATED, write_archive, write_snapshot
from tests.unit.upgrade_world import NEW, OLD

ONE_STAGE = {name for name in specs.public_playbooks() if specs.entry(name).get("one_stage")}
READS = {"api_route", "cluster_verify", "etcd_gate", "port_probe", "run_lock"}
READING_STATES = ("checked", "examined", "queried")
DENIED = {"failed": True, "msg": "the policy team denied request"}
UNSAFE = {"failed": True, "msg": "It is not safe to take cp3 down"}
ROCKY = {"id": "rocky", "version": "9.4", "name": "Rocky Linux 9.4", "family": "RedHat", "arch": "x86_64"}
RUNTIMES = {"containerd_runtimes": {"gvisor": "runsc"}}
STILL_NEEDED = {"node_reset": {"*": {"leftovers": []}, "cp3": {"failed": True, "msg": "it is still a member of etcd"}}}
Build = Callable[[Path], Rehearsal]


def changes(plays: Rehearsal) -> list[str]:
    """Every call that could have changed something, including on the controller."""
    return [
        f"{call.module} {call.host}"
        for call in plays.calls
        if not (call.check or call.module.endswith("_info") or call.module in READS)
        and call.arguments.get("state") not in READING_STATES
    ]


def hand_built(folder: Path) -> Rehearsal:
    """The inventory already describes this cluster, so the run reaches the checks of site."""
    plays = serving(folder)
    for name in ("lb1", "lb2"):
        del plays.world.hosts[name]
    versions = dict.fromkeys(("kubernetes", "kubelet", "kubeadm", "etcd"), plays.world.cluster["kube_version"])
    nodes = {
        name: {"ready": True, "address": host["ansible_host"], "is_tainted": True}
        for name, host in plays.world.hosts.items()
    }
    plays.variables["kube_control_plane_schedulable"] = False
    plays.answers["adopt_info"] = {}
    for name, host in plays.world.hosts.items():
        is_plane = "control_plane" in host["groups"]
        cluster = {"nodes": nodes, "endpoint": "api:6443", "pod_networks": []} if is_plane else {}
        survey = {"state": "foreign", "node": name, "is_control_plane": is_plane, "versions": versions}
        plays.answers["adopt_info"][name] = {"survey": {**survey, "cluster": cluster}}
    return plays


def with_certificates(folder: Path) -> Rehearsal:
    plays = serving(folder)
    roles = {name: ["control_plane", "etcd"] for name in PLANES}
    roles |= {name: ["load_balancer" if "lb" in name else "worker"] for name in plays.world.hosts if name not in roles}
    states = rotation_world.World(folder / "hosts", roles).hostvars()
    plays.answers["ca_rotation_info"] = {name: state["__rotation_host"] for name, state in states.items()}
    return plays


def with_new(plays: Rehearsal, group: str, **addresses: str) -> Rehearsal:
    for name, address in addresses.items():
        plays.world.add(name, group, address)
        plays.answers["node_info"][name] = {"node": {**plays.world.nodes[name], "receipts": {}}}
    return plays


def new_worker(folder: Path) -> Rehearsal:
    return with_new(serving(folder), "worker", w3="10.0.0.43")


def rocky_worker(folder: Path) -> Rehearsal:
    plays = serving(folder)
    packages = ("conntrack-tools", "container-selinux", "iproute", "iptables-nft")
    facts = plays.answers["node_info"]["w2"]["node"]
    facts |= {"os": ROCKY, "packages": {**facts["packages"], **dict.fromkeys(packages, "1")}}
    return plays


def rocky_monitor(folder: Path) -> Rehearsal:
    """A dedicated monitor is outside the plan's play, so only the check of the later stages reads it."""
    plays = serving(folder)
    facts = plays.answers["node_info"]
    facts["monitor1"] = {"node": {**facts["w2"]["node"], "os": ROCKY}}
    return plays


def member_down(plays: Rehearsal, name: str) -> Rehearsal:
    """All hosts report the same list of members."""
    members = plays.answers["node_info"][name]["node"]["etcd"]["etcd"]["members"]
    next(member for member in members if member["name"] == name)["healthy"] = False
    return plays


def growing_stacked(folder: Path) -> Rehearsal:
    return member_down(with_new(serving(folder), "control_plane", cp4="10.0.0.24", cp5="10.0.0.25"), "cp3")


def external(folder: Path) -> Rehearsal:
    plays = serving(folder)
    for name in PLANES:
        del plays.world.nodes[name]["etcd"]
    plays.world.with_etcd().external(*MACHINES).etcd_runs(*MACHINES)
    plays.settle(*MACHINES)
    return plays


def growing_external(folder: Path) -> Rehearsal:
    return member_down(with_new(external(folder), "etcd", etcd4="10.0.0.64", etcd5="10.0.0.65"), "etcd3")


def wiped_etcd_machine(folder: Path) -> Rehearsal:
    plays = member_down(external(folder), "etcd3")
    plays.answers["node_info"]["etcd3"] = {"node": {**blank_node("etcd3", "10.0.0.63"), "receipts": {}}}
    return plays


def old(folder: Path) -> Rehearsal:
    plays = running(folder, OLD)
    plays.variables["kube_version"] = OLD
    return plays


def old_runtime(folder: Path) -> Rehearsal:
    plays = old(folder)
    plays.answers["node_info"]["w1"]["node"]["kubernetes"]["containerd_version"] = "2.3.7"
    return plays


def newer_coredns(folder: Path) -> Rehearsal:
    plays = old(folder)
    plays.answers["cluster_info"]["*"]["cluster"]["addons"]["coredns"]["image"] = "coredns/coredns:v1.99.0"
    return plays


def flannel(folder: Path) -> Rehearsal:
    plays = flannel_cluster(folder)
    plays.variables = {}
    return plays


def one_key(folder: Path) -> Rehearsal:
    plays = serving(folder)
    plays.answers |= {"encryption_key": {"*": seen("key1")}, "static_pods_hold": {"*": {"held": []}}}
    return plays


def due(folder: Path) -> Rehearsal:
    plays = serving(folder)
    plays.answers["control_plane_info"] = {name: {"control_plane": {"name": name, "api": True}} for name in PLANES}
    renewals = {**dict.fromkeys(PLANES, look(10)), **dict.fromkeys(WORKERS, look(200, ("worker",)))}
    plays.answers["certificate_renewal"] = renewals
    return plays


def without_etcdutl(folder: Path) -> Rehearsal:
    plays = serving(folder)
    pods = {"held": [], "known": restores.ALL, "runs": restores.ALL}
    host = {"etcd": restores.DATA, "answering": [], "ca": "a", "etcdutl": "3.6.16", "free_bytes": 1 << 40}
    host |= {"service": False, "pods": pods, "snapshot": restores.FILE}
    plays.answers["etcd_restore"] = {"*": host, "cp2": {**host, "etcdutl": ""}}
    members = [plays.world.member(name, alarms=[]) for name in PLANES]
    plays.answers["etcd_info"]["*"]["etcd"] |= {"linearizable": True, "members": members, "cluster_id": "feedbeef"}
    return plays


def survivor_with_a_full_disk(folder: Path) -> Rehearsal:
    plays = without_etcdutl(folder)
    plays.answers["etcd_restore"]["cp2"] |= {"etcdutl": "3.6.16", "free_bytes": 5, "needed_bytes": 9}
    plays.answers["etcd_restore"]["*"]["etcd"] = {**restores.DATA, "data": False, "runs": False}
    plays.answers["etcd_info"] = {"*": {"failed": True, "msg": "etcd has no leader"}}
    return plays


def lost_cluster(folder: Path) -> Rehearsal:
    plays = Rehearsal(folder / "rehearsal", World(), variables={"kube_control_plane_encryption_at_rest": True})
    plays.settle(*PLANES)
    plays.answers["etcd_restore"] = {"*": {"etcd": {"data": False}}}
    # Without the refusal, the run must still stop before it copies the backup to the machine that runs the tests.
    plays.answers["host_packages"] = {"*": {"failed": True, "msg": "the rehearsal stops here"}}
    options = {
        "snapshot": str(write_snapshot(folder)),
        "pki_archive": str(write_archive(folder, ROTATED)),
        "restore_acknowledge": f"lost-{','.join(PLANES)}",
    }
    (folder / "backup.yml").write_text(yaml.safe_dump(options))
    return plays


@dataclass(frozen=True)
class Case:
    playbook: str
    # Text that the refusal must contain.
    says: str
    build: Build = serving
    options: str = ""
    variables: Mapping[str, Any] = field(default_factory=dict)
    # Modules that refuse whenever they are called.
    answers: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    monitors: tuple[str, ...] = ()

    def prepare(self, folder: Path) -> Rehearsal:
        plays = self.build(folder)
        plays.variables |= self.variables
        plays.answers |= {module: dict(answer) for module, answer in self.answers.items()}
        inventory = plays.inventory()
        dedicated = {"ansible_host": "10.0.0.200", "ansible_connection": "local"}
        monitors = {name: {} if name in plays.world.hosts else dedicated for name in self.monitors}
        inventory["all"]["children"]["kube_monitor"] = {"hosts": monitors}
        plays.inventory_file = str(folder / "inventory.yml")
        Path(plays.inventory_file).write_text(yaml.safe_dump(inventory))
        return plays


CASES = (
    Case("adopt", "containerd_runtimes", hand_built, variables=RUNTIMES),
    Case("site", "w2: it runs Rocky Linux 9.4, but monitoring has packages only", rocky_worker, monitors=("lb1",)),
    Case("site", "monitor1: it runs Rocky Linux 9.4", rocky_monitor, monitors=("monitor1",)),
    Case("add_nodes", "denied request", new_worker, "nodes=w3", answers={"kube_apply": {"*": DENIED}}),
    Case("add_nodes", "cp4: it cannot join etcd", growing_stacked, "nodes=cp4,cp5"),
    Case("scale_etcd", "etcd4: it cannot join etcd", growing_external),
    Case("replace_node", "site never upgrades", options="nodes=cp3 replace_anew=true kube_version=1.37.3"),
    Case("replace_node", "site never upgrades", wiped_etcd_machine, "nodes=etcd3 kube_version=1.37.3"),
    Case(
        "remove_node",
        "kube_monitor_receivers is not valid",
        options="nodes=w1",
        variables={"kube_monitor_receivers": {"page": "https://example.com"}},
        monitors=("lb1",),
    ),
    Case("upgrade", "cannot migrate CoreDNS", newer_coredns, f"kube_version={NEW}"),
    Case("rolling_restart", "denied request", old, answers={"kube_apply": {"*": DENIED}}),
    Case("upgrade_containerd", "w1: containerd_runtimes is not valid", old_runtime, variables=RUNTIMES),
    Case("upgrade_etcd", "verify_timeout is '5m'", external, "verify_timeout=5m"),
    Case("upgrade_cni", "denied request", flannel, answers={"kube_apply": {"*": DENIED}}),
    Case("migrate_cni", "denied request", flannel_cluster, answers={"pod_network_apply": {"*": DENIED}}),
    Case("enable_encryption", "denied request", unencrypted, answers={"encryption_rewrite": {"*": DENIED}}),
    Case("change_endpoint", "10.0.9.1 is not in any of its subnets", moving, "kube_vip=10.0.9.1"),
    Case("rotate_encryption_key", "denied request", one_key, answers={"encryption_rewrite": {"*": DENIED}}),
    Case("renew_certificates", "not safe to take cp3 down", due, answers={"etcd_gate": {"*": UNSAFE}}),
    Case("rotate_ca", "not safe to take cp3 down", with_certificates, answers={"etcd_gate": {"*": UNSAFE}}),
    Case("move_node", "not safe to take cp3 down", readdressed, "nodes=cp1", answers={"etcd_gate": {"*": UNSAFE}}),
    Case("drill", "drill_directory is '/dev/null/x'", options="drill=api_server drill_directory=/dev/null/x"),
    Case("reboot", "w1: it does not respond", powered, answers={"machine_info": {"w1": DENIED}}),
    Case(
        "maintain",
        "w1: it does not respond",
        powered,
        "roll_drained_tasks=quorum.kubeadm.debian_13",
        answers={"machine_info": {"w1": DENIED}},
    ),
    Case("shutdown", "-e confirm=kubernetes", powered, "confirm=yes"),
    Case("backup_etcd", "invalid: old_after_hours", variables={"etcd_backup_old_after_hours": 6}),
    Case("monitoring", "w2: it runs Rocky Linux 9.4", rocky_worker, monitors=("lb1",)),
    Case(
        "site",
        "denied request",
        variables={"kube_monitor_rule_files": [str(RULES_FILE)]},
        answers={"host_config": {"lb2": DENIED}},
        monitors=("lb2",),
    ),
    Case("reset", "still a member of etcd", options="nodes=w1,cp3 confirm=kubernetes", answers=STILL_NEEDED),
    Case("restore_etcd", "cp2 has no etcdutl", without_etcdutl, f"snapshot={restores.SNAPSHOT} {restores.WORDS}"),
    Case(
        "recover_quorum",
        "cp2 has 5 bytes free",
        survivor_with_a_full_disk,
        f"survivor=cp2 snapshot={restores.SNAPSHOT}",
    ),
    Case(
        "restore_cluster",
        "invalid: old_after_hours",
        lost_cluster,
        "@{folder}/backup.yml",
        variables={"etcd_backup_enabled": True, "etcd_backup_old_after_hours": 6},
    ),
)


def test_every_playbook_is_covered() -> None:
    playbooks = {path.stem for path in entry_playbooks()}
    covered = {case.playbook for case in CASES}
    assert not covered & ONE_STAGE
    assert playbooks == covered | ONE_STAGE, "give a new playbook a case, or `one_stage` in its .meta.yml"


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.playbook}-{case.build.__name__}")
def test_what_a_later_stage_would_refuse_is_refused_first(case: Case, tmp_path: Path) -> None:
    plays = case.prepare(tmp_path)
    options = ("-e", case.options.format(folder=tmp_path)) if case.options else ()
    for mode in ((), ("--check",)):
        status = plays.play(case.playbook, *options, *mode)
        assert changes(plays) == [], plays.output[-3000:]
        assert status != 0, f"{mode} passed"
        assert case.says in " ".join(plays.output.split()), plays.output[-3000:]

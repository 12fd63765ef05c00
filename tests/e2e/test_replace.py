# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first control plane is lost permanently, and a fresh machine with the same name and address replaces it."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterable
from pathlib import Path

import pytest

from lab import faults, nodes
from lab.probe_control import longest_outage
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.holds import hold_problems
from tests.e2e.quick_start_site import QuickStartSite
from tests.e2e.support import Run
from tests.e2e.upgrading import (
    ALL_UP,
    E2E_RATE,
    NO_PROBE_PODS,
    OUTAGE_SECONDS,
    SHUTDOWN_SECONDS,
    TWO_AT_A_TIME,
    Watched,
    members,
    state,
    watched,
)
from tests.e2e.witness import Witness, witnessed
from tests.e2e.workload import Workload

REPLACE = "playbooks/replace_node.yml"
LOST = "cp1"
HOST_KEY = "/etc/ssh/ssh_host_ed25519_key.pub"


@pytest.fixture(scope="session")
def before(site: QuickStartSite) -> dict[str, str]:
    """The etcd members before the loss."""
    return members(site)


def trust(site: QuickStartSite, known_hosts: Path, names: Iterable[str]) -> None:
    """Add the machines' host keys, which are read without SSH."""
    with known_hosts.open("a", encoding="utf-8") as stream:
        for name in names:
            stream.write(f"{site.settings.node(name).address} {site.on(name, 'cat', HOST_KEY).strip()}\n")


def assert_kubectl_works(site: QuickStartSite) -> None:
    with site.probing_kubectl() as kubectl:
        wait_for("kubectl", lambda: len(kubectl.attempts) >= 3, 60)
    assert not kubectl.errors


def replace_with_host_key_checking(site: QuickStartSite, known_hosts: Path) -> Run:
    """The first run must stop at the new host key. The second one follows its advice."""
    ssh = {"ansible_ssh_common_args": f"-o StrictHostKeyChecking=yes -o UserKnownHostsFile={known_hosts}"}
    arguments = ("-e", f"nodes={LOST}", "-e", json.dumps(ssh), *TWO_AT_A_TIME)
    trusted, refused = known_hosts.read_bytes(), site.play(REPLACE, *arguments)
    forget = ["ssh-keygen", "-f", str(known_hosts), "-R", site.settings.node(LOST).address]
    assert refused.status != 0, refused.end()
    assert " ".join(forget) in " ".join(refused.text.split()), refused.end()
    assert (refused.changed(), known_hosts.read_bytes()) == ({}, trusted)
    # Even a refused run moves the kubeconfig off the lost machine.
    assert_kubectl_works(site)
    subprocess.run(forget, check=True, capture_output=True)
    trust(site, known_hosts, [LOST])
    return site.play(REPLACE, *arguments)


@pytest.fixture(scope="session")
def replaced(site: QuickStartSite, before: dict[str, str]) -> tuple[Run, Watched, Witness]:
    """Kill the node and replace it with one command, while probing the API and the workload."""
    # The workload client must run on a surviving node.
    workload = Workload(site, node="cp2", shutdown_seconds=SHUTDOWN_SECONDS)
    workload.start(release(site.version).test_image)
    known_hosts = site.work / "known_hosts"
    known_hosts.unlink(missing_ok=True)
    trust(site, known_hosts, site.cluster.names)
    with watched(site, workload, "replace", rate=E2E_RATE) as seen, witnessed(site, "replace") as witness:
        faults.kill(site.settings, [LOST])
        nodes.recreate(site.settings, [LOST])
        site.provision([LOST])
        run = replace_with_host_key_checking(site, known_hosts)
    return run, seen, witness


def test_one_command_replaces_the_first_control_plane(
    site: QuickStartSite, before: dict[str, str], replaced: tuple[Run, Watched, Witness]
) -> None:
    run, _seen, _witness = replaced
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True
    now = members(site)
    assert sorted(now) == ["cp1", "cp2", "cp3"]
    assert now[LOST] != before[LOST]
    assert {name: now[name] for name in ("cp2", "cp3")} == {name: before[name] for name in ("cp2", "cp3")}


def test_the_replacement_is_in_service(site: QuickStartSite, replaced: tuple[Run, Watched, Witness]) -> None:
    found = state(site)
    assert len(set(found["manifests"])) == 3
    assert found["backends"] == dict.fromkeys(site.cluster.names, ALL_UP)
    assert not any(cordoned or ours for _version, cordoned, ours in found["nodes"].values())
    with site.api() as api:
        leases = [lease.metadata.name for lease in api.coordination.list_namespaced_lease("kube-node-lease").items]
    assert sorted(leases) == sorted(found["nodes"]) == ["cp1", "cp2", "cp3", "w1"]


def test_kubectl_works_with_the_unedited_kubeconfig(
    site: QuickStartSite, replaced: tuple[Run, Watched, Witness]
) -> None:
    assert_kubectl_works(site)


def test_the_packages_of_the_replacement_are_held(site: QuickStartSite, replaced: tuple[Run, Watched, Witness]) -> None:
    assert hold_problems(site, version=site.version) == []


def test_no_write_was_lost(replaced: tuple[Run, Watched, Witness]) -> None:
    _run, seen, witness = replaced
    assert seen.api["ledger"]["acknowledged"] > 50
    assert seen.api["ledger"]["problems"] == []
    assert len(witness.acknowledged) > 20
    assert witness.lost == []
    assert seen.silence < OUTAGE_SECONDS, seen.api
    assert longest_outage(seen.out, witness.times) < OUTAGE_SECONDS


def test_site_has_nothing_to_do_afterwards(site: QuickStartSite, replaced: tuple[Run, Watched, Witness]) -> None:
    """This covers the new machine and the ones that test_upgrade upgraded."""
    processes = site.cluster.processes()
    run = site.play("site.yml", *NO_PROBE_PODS)
    assert run.status == 0, run.end()
    assert site.cluster.processes() == processes
    assert hold_problems(site, version=site.version) == []

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The output that the README and the manual show, from rehearsals of the quick start's cluster.

`init` writes the inventory. Then cp1 dies, `status` reports that, and `replace_node` plans with a fresh machine.
After a change to their output, update the pages:

    PYTHONPATH=.build/collections python3 -m tests.unit.plays.manual_samples
"""

from __future__ import annotations

import os
import re
import tempfile
import time
from dataclasses import asdict, replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.plan import LatestBackup
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import Node
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import (
    ExpectedCluster,
    ReadyzResponse,
    check_api_servers,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.nodes import check_nodes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_login import login_result
from docs.reference.source import fill
from lab.releases import DEFAULT, RELEASES
from tests.unit import healthy_certificates
from tests.unit.filtered_world import filtered
from tests.unit.init_machines import machine
from tests.unit.plays.rehearsal import ROOT, Rehearsal
from tests.unit.plugins.module_utils.backup.test_backup_status import HOUR, TAKER
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY
from tests.unit.preflight_world import World

ADDRESSES = {"cp1": "192.0.2.21", "cp2": "192.0.2.22", "cp3": "192.0.2.23"}
DEAD, SURVIVORS = "cp1", ("cp2", "cp3")
RELEASE = RELEASES[DEFAULT]
# The page of each sample, by its marker.
PAGES = {
    "status": ROOT / "README.md",
    "replace_node": ROOT / "README.md",
    "hosts.yml": ROOT / "docs" / "example.md",
    "all.yml": ROOT / "docs" / "example.md",
}
TIME = re.compile(r"\d{4}-?\d\d-?\d\dT[\d:]+Z")
UPDATES = re.compile(r"^Updates, .*\n(?: .*\n)*", re.MULTILINE)
# The rehearsal's copy of the collection has no version.
VERSION = re.compile(r" \(quorum\.kubeadm \S+\)")


def write_inventory(folder: Path) -> Path:
    """Run the README's `init`, and return the directory that it writes."""
    plays = Rehearsal(folder / "init", World(), inventory_file=",".join(ADDRESSES.values()))
    plays.answers = {"init_login": {}, "node_info": {}}
    for number, (name, address) in enumerate(ADDRESSES.items(), 21):
        fresh = machine(number, f"eth0 {address}/24", hostname=name)
        plays.answers["init_login"][address] = login_result(address, fresh.login, {}, {})
        plays.answers["node_info"][address] = fresh.result
    directory = folder / "cluster"
    assert plays.play("init", "-u", "ubuntu", "-e", f"init_dir={directory}") == 0, plays.output
    return directory


def api_url(name: str) -> str:
    return f"https://{ADDRESSES[name]}:6443"


def running_world(folder: Path) -> World:
    world = World()
    for name in list(world.hosts):
        world.drop(name)
    world.cluster["kube_version"] = RELEASE.kubernetes
    authority = self_signed(folder / "ca.pem").read_text()
    for name, address in ADDRESSES.items():
        world.add(name, "control_plane", address)
        world.node_of(name, authority[authority.index("-----BEGIN CERT") :], RELEASE.kubernetes)
        world.nodes[name]["units"] = {unit: {"active": "active"} for unit in ("containerd", "kubelet")}
    world.etcd_runs(*ADDRESSES).answers(*ADDRESSES.values())
    return filtered(world.with_local_proxies())


def lose_first_machine(world: World) -> World:
    """The first machine has the facts of a fresh one, and the others report that its servers are down."""
    world.add(DEAD, "control_plane", ADDRESSES[DEAD])
    database = {"version": RELEASE.etcd, "db_size": 12 << 20, "db_quota": 2048 << 20}
    members = [world.member(DEAD, id="8e9e05c52164694d", healthy=False, leader=False, version="")]
    members += [world.member(name, leader=name == SURVIVORS[0], **database) for name in SURVIVORS]
    world.etcd_runs(*SURVIVORS, members=members, voters=3, healthy_voters=2)
    for name in ADDRESSES:
        world.kubernetes(name)["api"] = {api_url(other): {"status": 200} for other in SURVIVORS}
    return world


def certificates(name: str) -> list[dict[str, Any]]:
    """Healthy certificates, of which the first expires in 265 days."""
    shift = datetime.now(timezone.utc) - healthy_certificates.NOW + timedelta(hours=1)
    entries = [asdict(certificate) for certificate in healthy_certificates.host(name)]
    for entry in entries:
        for key in ("not_before", "not_after", "signer_not_after"):
            if entry[key]:
                entry[key] = format_time(datetime.fromisoformat(entry[key]) + shift)
    return entries


def backup_state(name: str) -> dict[str, Any]:
    """The state of a timer whose last backup is two hours old."""
    taken = time.time() - 2 * HOUR
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(taken))
    newest = LatestBackup(f"etcd-kubernetes-r48211-{stamp}", taken, SURVIVORS[0], 48211)
    status = replace(TAKER, host=name, at=taken, newest=newest, taken=None)
    return {"status": asdict(status), "timer_enabled_at": status.since}


def rehearsal(folder: Path, inventory: Path) -> Rehearsal:
    """The cluster of this inventory, whose first machine does not respond."""
    folder.mkdir()
    plays = Rehearsal(folder / "rehearsal", lose_first_machine(running_world(folder)), inventory_file=str(inventory))
    plays.settle(*ADDRESSES, sick=DEAD)
    plays.answers["node_info"][DEAD] = {"failed": True, "unreachable": True, "msg": "No route to host"}
    return plays


def status_output(folder: Path, inventory: Path) -> str:
    plays = rehearsal(folder / "status", inventory)
    for name in SURVIVORS:
        plays.answers["node_info"][name]["certificates"] = certificates(name)
        plays.answers["node_info"][name]["node"] |= {"backups": {}, "health": HEALTHY["health"]}
    plays.answers["etcd_backup"] = {name: backup_state(name) for name in SURVIVORS}
    responses = [ReadyzResponse(name, api_url(name), 200, "ready") for name in SURVIVORS]
    nodes = [
        Node(name, name != DEAD, f"v{RELEASE.kubernetes}", "Kubelet stopped posting node status.") for name in ADDRESSES
    ]
    rows = check_nodes(nodes, ExpectedCluster(RELEASE.kubernetes, tuple(ADDRESSES)))
    rows += check_api_servers(responses, None)
    plays.answers["cluster_verify"]["*"] |= {
        "rows": [row.result() for row in rows],
        "nodes": [{"name": node.name, "ready": node.ready, "kubelet_version": node.version} for node in nodes],
    }
    assert plays.play("status") == 0, plays.output
    report = excerpt(plays.output, "Cluster kubernetes", "status: ")
    report = VERSION.sub("", report).replace(str(inventory), inventory.name)
    # The pending updates depend on today's date.
    return UPDATES.sub("[...]\n", report)


def replacement_plan(folder: Path, inventory: Path) -> str:
    plays = rehearsal(folder / "replace", inventory)
    plays.answers["node_info"][DEAD] = {"node": plays.world.nodes[DEAD]}
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["taints"] = []
    assert plays.play("replace_node", "-e", f"nodes={DEAD}", "--check") == 0, plays.output
    return excerpt(plays.output, "To remove: ", "Tolerance after: ")


def excerpt(output: str, first: str, last: str) -> str:
    """The lines from the one that starts with `first` to the one that starts with `last`."""
    found = re.search(rf"(?ms)^{re.escape(first)}.*?^{re.escape(last)}.*?$", output)
    assert found, output
    return found[0]


def code_block(language: str, text: str) -> list[str]:
    return [f"```{language}", *(line.rstrip() for line in text.strip().splitlines()), "```", ""]


def samples(folder: Path) -> dict[str, list[str]]:
    """The lines of each sample, by its marker."""
    inventory = write_inventory(folder)
    return {
        "status": code_block("text", status_output(folder, inventory)),
        "replace_node": code_block("text", replacement_plan(folder, inventory)),
        "hosts.yml": code_block("yaml", (inventory / "hosts.yml").read_text()),
        "all.yml": code_block("yaml", (inventory / "group_vars" / "all.yml").read_text()),
    }


def current_pages(folder: Path) -> dict[Path, str]:
    """Each page with the output of new rehearsals."""
    pages = {page: page.read_text() for page in PAGES.values()}
    for marker, lines in samples(folder).items():
        pages[PAGES[marker]] = fill(pages[PAGES[marker]], marker, lines)
    return pages


def comparable(text: str) -> str:
    return TIME.sub("TIME", text)


def main() -> None:
    os.environ["ANSIBLE_STDOUT_CALLBACK"] = "default"
    with tempfile.TemporaryDirectory() as folder:
        for page, text in current_pages(Path(folder)).items():
            if comparable(text) != comparable(page.read_text()):
                page.write_text(text)


if __name__ == "__main__":
    main()

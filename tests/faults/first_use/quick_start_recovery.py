# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `quick-start` that lose machines, and follow the disaster recovery runbooks."""

from __future__ import annotations

import json
import re
import tempfile
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.summary import NEXT
from lab import faults
from lab.podman import containers, inside
from tests import page_commands
from tests.faults.first_use.first_use_controller import HOME
from tests.faults.first_use.first_use_lab import failure
from tests.faults.first_use.first_use_runbooks import DOCS, REACTION_SECONDS, commands
from tests.faults.first_use.quick_start_lab import PLANES, QuickStartLab, playbook
from tests.faults.support.cases import newest_backup
from tests.faults.support.steps import require

RECOVER = (DOCS / "disaster-recovery.md", "Recover quorum")
RESTORE = (DOCS / "disaster-recovery.md", "Restore all control plane nodes")
PREVIEW_SECONDS, FIRST_WRITE_SECONDS = 20.0, 45.0
WRITE_RATE = 1.0
PLAYBOOK_COMMAND = re.compile(r"ansible-playbook quorum\.kubeadm\.\w+ .*")
CONFIRMED_COMMAND = re.compile(r"ansible-playbook .* -e confirm=.*")
CONFIRMATION = re.compile(r"-e confirm=[\w,-]*\w")
NOTICE = re.compile(r"^.*kubeconfig: .*", re.MULTILINE)
REFUSAL = "the cluster is not completely lost"
PRINTED = "printed.json"
# The runbook's name for each file of a backup set, by its suffix.
DOWNLOADS = {"db": "NAME.db", "json": "NAME.json", "pki.tar.gz": "pki.tar.gz"}
KEPT, LOST = "before-the-backup", "after-the-backup"
PROXY_STATE = "cat /etc/haproxy/haproxy.cfg; systemctl show -p MainPID kubelet"


def printed(pattern: re.Pattern[str], output: str) -> str:
    """What a preview asks the operator to type."""
    found = pattern.findall(output)
    require(found, f"the preview asks for no confirmation: {' '.join(output.split())[-300:]}")
    return str(found[-1]).strip()


def printed_commands(output: str) -> list[str]:
    """The playbooks that a recovery's summary lists."""
    return [command.strip() for command in PLAYBOOK_COMMAND.findall(output.partition(NEXT)[2])]


def expect_move(lab: QuickStartLab, output: str, dead: Sequence[str]) -> None:
    """The output must say in one line where the kubeconfig points now, and kubectl must work."""
    host, lines = lab.current_host(), NOTICE.findall(output)
    require(host not in dead, f"the kubeconfig still points to {host}")
    lab.kubectl("get", "nodes")
    is_announced = len(lines) == 1 and f"now uses {host}" in lines[0]
    lab.expect(is_announced, f"instead of one line on the move to {host}, the run printed {lines}")


def lose_current_host(lab: QuickStartLab) -> None:
    dead = lab.once("dead", lab.current_host)
    with lab.probed():
        lab.power_off([lab.machine(dead)])
        time.sleep(REACTION_SECONDS)
        output = lab.run(playbook("status")).text
    expect_move(lab, output, [dead])
    lab.note(f"the kubeconfig moved from {dead} to {lab.current_host()}")


def _prepare_loss(lab: QuickStartLab, lost: Sequence[str], survivor: str) -> None:
    """The hardest case needs the last host alive, and the kubeconfig on another one."""
    machine = lab.machine(survivor)
    if not containers(lab.site.settings)[machine].running:
        faults.start(lab.site.settings, [machine])
        lab.prepare([machine])
        lab.run(playbook("startup"))
    if lab.current_host() == survivor:
        lab.kubectl("config", "use-context", lab.context_of(lost[0]))


def recover_quorum(lab: QuickStartLab) -> None:
    """The inventory still has the dead addresses, which is the case that can make a run wait."""
    *lost, survivor = lab.hosts(PLANES)
    _prepare_loss(lab, lost, survivor)
    lab.note(f"{' and '.join(lost)} are lost, and the kubeconfig points to {lab.current_host()}")
    preview = page_commands.substitute(commands(RECOVER)[0], {"cp2,cp3": ",".join(lost)})
    content = yaml.safe_load(lab.kubeconfig.read_text(encoding="utf-8")) | {"current-context": lab.context_of(survivor)}
    # This step times Ansible, which would not share its cores with the servers outside the lab.
    with tempfile.TemporaryDirectory() as folder, lab.probed(server_nice=0) as reads:
        direct = Path(folder, "kubeconfig")
        direct.write_text(yaml.safe_dump(content), encoding="utf-8")
        lab.power_off([lab.machine(host) for host in lost])
        time.sleep(REACTION_SECONDS)
        output = lab.run(preview, PREVIEW_SECONDS, is_outage=True).text
        with lab.probe(direct, WRITE_RATE, write=True) as writes:
            recovery = lab.run(printed(CONFIRMED_COMMAND, output), is_outage=True).text
    (lab.controller.root / PRINTED).write_text(json.dumps(printed_commands(recovery)), encoding="utf-8")
    firsts = (
        (f"the first write on {survivor}", writes, FIRST_WRITE_SECONDS),
        ("the first read with the kubeconfig", reads, None),
    )
    for what, probe, limit in firsts:
        first = probe.first_success_after(writes.began)
        lab.expect(first, f"{what} never succeeded: {probe.errors.most_common(1)}")
        if first:
            lab.measured(f"from the start of the confirmed run to {what}", first - writes.began, limit)
    expect_move(lab, output + recovery, lost)


def follow_printed_commands(lab: QuickStartLab) -> None:
    """Both replacements are in the inventory before the first command, so only the last host has the cluster."""

    def status_of(command: str) -> int:
        return lab.run(command).status

    *lost, _survivor = lab.hosts(PLANES)
    listed = json.loads((lab.controller.root / PRINTED).read_text(encoding="utf-8"))
    require(listed, "recover_quorum has printed no command")
    lab.assign(dict(zip(lost, lab.spare_machines(len(lost)), strict=True)))
    with lab.probed():
        for number, command in enumerate(dict.fromkeys([*listed, playbook("verify")])):
            lab.once(f"command-{number}", partial(status_of, command))
    lab.check_cluster()


def download_backup(lab: QuickStartLab) -> None:
    """Take a backup between two changes, and copy it to where the runbook expects it."""
    lab.kubectl("delete", "configmap", KEPT, LOST, "--ignore-not-found")
    lab.kubectl("create", "configmap", KEPT)
    lab.run(playbook("backup_etcd"))
    lab.kubectl("create", "configmap", LOST)
    machine, snapshot = newest_backup(lab.site, [lab.machine(host) for host in lab.hosts(PLANES)], "db")
    lab.shell("mkdir -p -m 700 ~/restore")
    for suffix, name in DOWNLOADS.items():
        copy = lab.site.work / name
        lab.site.save(copy, machine, f"cat {snapshot.removesuffix('db')}{suffix}")
        lab.controller.write(f"{HOME}/restore/{name}", copy.read_bytes())


def refuse_restore(lab: QuickStartLab) -> None:
    """The control plane's names move to fresh machines, while the old ones still serve the worker."""
    planes = list(lab.hosts(PLANES))
    (worker,) = lab.hosts().keys() - planes
    lab.once("backup", lambda: download_backup(lab))
    fresh = lab.spare_machines(len(planes))
    lab.assign(dict(zip(planes, fresh, strict=True)))
    before = inside(lab.site.settings, worker, PROXY_STATE)
    confirmed = f"{commands(RESTORE)[0]} -e confirm=lost-{','.join(planes)}"
    with lab.probed():
        # If the check accepted the restore, the real run would destroy what the next steps need.
        for command in (f"{confirmed} --check", confirmed):
            ended = lab.shell(command, check=False)
            require(ended.status, f"`{command}` has accepted a running cluster")
            require(REFUSAL in " ".join(ended.text.split()), f"for another reason, {failure(command, ended)}")
    require(inside(lab.site.settings, worker, PROXY_STATE) == before, f"the refused run has changed {worker}")
    for machine in fresh:
        found = inside(lab.site.settings, machine, "ls /etc/kubernetes/pki 2>/dev/null", check=False)
        require(not found, f"the refused run has copied keys to {machine}")
    lab.kubectl("get", "nodes")


def restore_cluster(lab: QuickStartLab) -> None:
    """The previous step has downloaded the backup, and put the fresh machines into the inventory."""
    fresh = {lab.machine(host) for host in lab.hosts(PLANES)}
    old = [name for name, one in containers(lab.site.settings).items() if one.node.role == "cp" and name not in fresh]
    command = commands(RESTORE)[0]
    with lab.probed():
        lab.power_off(old)
        confirmation = printed(CONFIRMATION, lab.shell(command, check=False).text)
        output = lab.run(f"{command} {confirmation}", is_outage=True).text
    require("verify: passed" in output, "restore_cluster has not ended with a passed verify")
    lab.check_cluster()
    found = lab.kubectl("get", "configmaps", "-o", "name")
    require(KEPT in found and LOST not in found, f"the restored ConfigMaps are {found.split()}")

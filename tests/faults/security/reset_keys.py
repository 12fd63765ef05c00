# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With external etcd, backups and monitoring: keys stay on control planes, and reset lists everything it leaves."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any

from lab.podman import exec_argv
from lab.shell import parallel, run
from tests.e2e.support import Run, Site
from tests.faults.install.reset import CONFIRM, RESET
from tests.faults.security import credential_scan, secret_scan
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of, refused

MACHINES = ("lb1", "cp1", "cp2", "etcd1", "w1", "w2")
BACKUP = "playbooks/backup_etcd.yml"
RECEIVED = "/var/lib/etcd-backup/sets"
PASSWORD = "lab-password-5f1c9e"
# /run is a mount point, so this counts as a destination outside the cluster.
NAS = {"name": "nas", "type": "directory", "path": "/run/nas"}
VARIABLES = {
    "etcd_backup_enabled": True,
    "etcd_backup_verify": "restore",
    "etcd_backup_destinations": [NAS],
    "etcd_backup_allow_unencrypted_pki": True,
    "kube_certificates_renewal_timer": True,
    # Nothing is downloaded, and alerts go to the monitor's own Alertmanager.
    "kube_source_proxy": f"http://lab:{PASSWORD}@127.0.0.1:3128",
    "kube_monitor_receivers": {"page": {"webhook_configs": [{"url": f"http://127.0.0.1:9093/-/{PASSWORD}"}]}},
}
APT_LOGIN = f"echo 'machine mirror.example login lab password {PASSWORD}' >/etc/apt/auth.conf.d/quorum-kubernetes.conf"
SERVICES_SCRIPT = """
systemctl list-units --all --no-legend --plain 'quorum-kubeadm-*' | cut -d' ' -f1
find /etc/systemd/system /etc/ssh/sshd_config.d -name '*quorum-kubeadm*'
getent passwd etcd-backup kube-monitor | cut -d: -f1
find /var/lib -maxdepth 3 -nouser
"""
SETUP = (
    "1 load balancer, 2 control planes, 1 etcd machine, 1 worker and 1 dedicated monitor, with backups. After "
    "`remove_node` and `reset`, all files except binaries and images are searched for keys, passwords and etcd data. "
    "Each hit must be in the playbook's report."
)


def dedicated_monitor(groups: dict[str, Any]) -> None:
    """Make w2 the second monitor instead of a Kubernetes node."""
    groups["kube_monitor"]["hosts"]["w2"] = groups["kube_node"]["hosts"].pop("w2")


def unlisted(found: Sequence[str], report: str) -> list[str]:
    """The files that are neither named in the report nor inside a directory that it names."""
    listed = re.findall(r"(/[\w./-]+): ", report)
    return [path for path in found if not any(path == one or path.startswith(f"{one}/") for one in listed)]


class ResetKeysCampaign:
    def __init__(self, site: Site) -> None:
        self.site = Site(replace(site.settings, monitored=True), MACHINES, site.work)
        self.site.variables, self.site.admin = dict(VARIABLES), "cp1"
        self.known = {PASSWORD}
        # Secrets that fresh machines already have, such as sshd's host keys.
        self.fresh: dict[str, Any] = {}

    def play(self, playbook: str, *arguments: str) -> Run:
        return self.site.play(playbook, *arguments, inventory=self.site.edit(dedicated_monitor))

    def on_machines(self, module: ModuleType, names: Sequence[str], known: Sequence[str] = ()) -> dict[str, Any]:
        script = Path(str(module.__file__)).read_text(encoding="utf-8")
        script = script.replace('globals().get("KNOWN") or []', json.dumps(list(known)))

        def query(name: str) -> Any:
            argv = exec_argv(self.site.settings, name, ["python3", "-"])
            argv.insert(2, "--interactive")
            return json.loads(run(argv, stdin=script.encode(), timeout=600).stdout)

        return dict(zip(names, parallel(query, names), strict=True))

    def scan(self, *names: str) -> dict[str, list[str]]:
        found = self.on_machines(credential_scan, names, sorted(self.known))
        return {name: sorted(set(paths) - set(self.fresh.get(name, ()))) for name, paths in found.items()}

    def received(self, name: str) -> list[str]:
        return self.site.on(name, "ls", RECEIVED).split()

    def refusal(self) -> str:
        self.site.cluster.recreate()
        self.fresh = self.scan(*MACHINES)
        done = self.play("site.yml", "-e", "etcd_backup_allow_unencrypted_pki=false")
        return refused(done, "the backup destination nas would receive")

    def build(self) -> str:
        return problem_of(self.play("site.yml"))

    def back_up(self) -> str:
        if problem := self.play(BACKUP).problem():
            return problem
        if not any(name.startswith("pki-kubernetes-cp1-") for name in self.received("cp2")):
            return "cp2 has no copy of cp1's PKI"
        if self.site.on("etcd1", "cat", "/etc/quorum-kubeadm/etcd-backup.keys"):
            return "a control plane may log in to etcd1"
        return f"etcd1 has received {self.received('etcd1')}" if self.received("etcd1") else ""

    def purge(self) -> str:
        """Put the archives on the etcd machine, as earlier versions did, including one that exists nowhere else."""
        archive, only = self.site.work / "sets.tar", "pki-kubernetes-cp9-20260101T000000Z.pki.tar.gz"
        self.site.save(archive, "cp2", f"tar -cC {RECEIVED} .")
        argv = exec_argv(self.site.settings, "etcd1", ["tar", "-xC", RECEIVED])
        argv.insert(2, "--interactive")
        run(argv, stdin=archive.read_bytes())
        self.site.on("etcd1", "sh", "-c", f"echo other | gzip >{RECEIVED}/{only}")
        done = self.play(BACKUP)
        if self.received("etcd1") != [only]:
            return done.problem() or f"etcd1 has {self.received('etcd1')}"
        return done.problem() or ("" if only in done.text else "no warning names the archive that was kept")

    def collect(self) -> str:
        """Confirm that the scan finds the secrets of a running cluster."""
        self.site.on("w1", "sh", "-c", f"mkdir -p /etc/apt/auth.conf.d && {APT_LOGIN}")
        self.known = self.known.union(*self.on_machines(secret_scan, MACHINES).values())
        found = " ".join(path for paths in self.scan(*MACHINES).values() for path in paths)
        expected = (
            "ca.key",
            "admin.conf",
            ".pki.tar.gz",
            "etcd-backup-key",
            "client.pem",
            "alertmanager.yml",
            "quorum-kubeadm-proxy",
            "auth.conf.d",
            "/var/lib/etcd/member",
            "encryption/config.yaml",
        )
        missing = [name for name in expected if name not in found]
        return f"the scan does not find {', '.join(missing)}" if missing else ""

    def left(self, reports: dict[str, str]) -> str:
        """Secrets that the report of each machine does not list, and services or accounts that remain."""
        problems = [
            f"{name}: {path}" for name, found in self.scan(*reports).items() for path in unlisted(found, reports[name])
        ]
        for name in reports:
            problems += [f"{name}: {one}" for one in self.site.on(name, "sh", "-c", SERVICES_SCRIPT).split()]
        return "; ".join(problems)

    def remove(self) -> str:
        done = self.play("remove_node", "-e", "nodes=cp2")
        report = done.text.partition("List the keys and cluster data")[2].partition("TASK")[0]
        return problem_of(done) or self.left({"cp2": report})

    def after_removal(self) -> str:
        before = self.received("cp2")
        output = self.site.on("cp1", "python3", "/usr/local/lib/quorum-kubeadm/etcd-backup.pyz", "--now")
        return f"cp2 is still a recipient: {output}" if "host cp2" in output or self.received("cp2") != before else ""

    def rejoin(self) -> str:
        """cp1 is not configured by this run, and has to learn cp2's new key."""
        if problem := problem_of(self.play("add_nodes", "-e", "nodes=cp2")):
            return problem
        self.known = self.known.union(*self.on_machines(secret_scan, ["cp2"]).values())
        for name, other in (("cp1", "cp2"), ("cp2", "cp1")):
            output = self.site.on(name, "python3", "/usr/local/lib/quorum-kubeadm/etcd-backup.pyz", "--now")
            if f"host {other}" not in output:
                return f"{name} made no copy on {other}: {output}"
        return ""

    def reset(self, *, unchanged: bool = False) -> str:
        done = self.play(RESET, "-e", "nodes=all", *CONFIRM)
        reports = {host: "\n".join(re.findall(rf"^  {host}: .*", done.text, re.MULTILINE)) for host in MACHINES}
        if "keys or cluster data remain on cp1" not in done.text:
            return done.problem() or "the summary does not say that keys remain"
        changed = f"changed: {done.changed()}" if unchanged and done.changed() else ""
        return done.problem() or changed or self.left(reports)

    def steps(self) -> Steps:
        return (
            ("`site` with a new destination and no encryption: refused", self.refusal),
            ("`site` with the opt-out", self.build),
            ("`backup_etcd`: PKI archives reach control planes only", self.back_up),
            ("archives on the etcd machine are deleted, except an only copy", self.purge),
            ("the scan finds the keys and credentials of the running cluster", self.collect),
            ("`remove_node` of a control plane: only what it lists remains", self.remove),
            ("the next backup does not go to the removed machine", self.after_removal),
            ("`add_nodes` on the same machine: copies go both ways", self.rejoin),
            ("`reset` of all hosts: only what it lists remains", self.reset),
            ("`reset` again: no change, and the same is listed", lambda: self.reset(unchanged=True)),
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: ResetKeysCampaign(site).steps()}, only)

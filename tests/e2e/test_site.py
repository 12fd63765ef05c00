# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`init` and `site` on fresh machines, a new worker, and repeated runs. The tests depend on their order."""

from __future__ import annotations

import json
import re
import stat
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab import delivered, publications, quick_start
from tests.e2e.holds import hold_problems
from tests.e2e.quick_start_site import BACKUP, PLANES, RENEWAL, WORKER, QuickStartSite
from tests.e2e.support import PRIVATE, TOKEN, ProcessWatch, Run, secrets_in

TEMPORARY = "/tmp /var/tmp ~/.ansible /home/*/.ansible /run"
LEFT_OVER = f"grep -rlE '{{pattern}}' {TEMPORARY} --exclude-dir=secrets --exclude-dir=k8s.io || true"
BUDGET = {"cp": 45, "w": 25}
NO_OP_BUDGET = {"cp": 15, "w": 10}


def without(name: str) -> Any:
    """Return an inventory edit that removes one host."""

    def change(children: dict[str, Any]) -> None:
        for group in children.values():
            group["hosts"].pop(name, None)

    return change


def reordered(*names: str) -> Any:
    """Return an inventory edit that lists only these control planes, in this order."""

    def change(children: dict[str, Any]) -> None:
        hosts = children["kube_control_plane"]["hosts"]
        children["kube_control_plane"]["hosts"] = {name: hosts[name] for name in names}

    return change


def cluster_uid(site: QuickStartSite) -> str:
    with site.api() as api:
        return str(api.core.read_namespace("kube-system").metadata.uid)


def assert_within(run: Run, budget: dict[str, int]) -> None:
    over = {
        host: calls
        for host, calls in run.calls().items()
        for kind, most in budget.items()
        if host.startswith(kind) and calls > most
    }
    assert not over, f"remote calls over the budget {budget}: {over}"


def watched_play(
    site: QuickStartSite, log: str, playbook: str, *arguments: str, inventory: Path | None = None
) -> tuple[Run, ProcessWatch]:
    """Run a playbook at maximum verbosity, and search all processes for secrets meanwhile."""
    with ProcessWatch(site.password) as watch:
        run = site.play(playbook, "-vvvv", *arguments, inventory=inventory)
    (site.work / log).write_text(run.text, encoding="utf-8")
    return run, watch


@pytest.fixture(scope="session")
def first(site: QuickStartSite) -> tuple[Run, ProcessWatch]:
    """The first run, on the inventory as init wrote it."""
    return watched_play(site, "first.log", "site.yml")


@pytest.fixture(scope="session")
def processes_before_the_join(site: QuickStartSite, first: tuple[Run, ProcessWatch]) -> dict[str, Any]:
    return site.cluster.processes()


@pytest.fixture(scope="session")
def joined(site: QuickStartSite, processes_before_the_join: dict[str, Any]) -> tuple[Run, ProcessWatch]:
    """The run that joins the worker. It lists the control planes in another order."""
    site.add_worker()
    inventory = site.edit(reordered("cp3", "cp2", "cp1"))
    return watched_play(site, "joined.log", "playbooks/add_nodes.yml", "-e", f"nodes={WORKER}", inventory=inventory)


def test_init_chooses_local_proxies_and_writes_no_password(site: QuickStartSite) -> None:
    written = (site.inventory / "group_vars" / "all.yml").read_text(encoding="utf-8")
    chosen = yaml.safe_load(written)
    overrides = json.loads((site.inventory / quick_start.OVERRIDES).read_text(encoding="utf-8"))["all"]["vars"]
    assert chosen["kube_local_proxy"] is True
    assert "kube_vip" not in chosen | overrides
    assert not chosen.keys() & overrides.keys()
    assert site.password not in written + site.init_output + (site.inventory / "hosts.yml").read_text(encoding="utf-8")


def test_check_mode_ends_after_the_plan_on_fresh_machines(site: QuickStartSite) -> None:
    run = site.play("site.yml", "--check")
    assert run.status == 0, run.end()
    assert "cp1 starts a new cluster" in run.text
    assert run.changed() == {}


def test_fresh_machines_become_a_verified_cluster(site: QuickStartSite, first: tuple[Run, ProcessWatch]) -> None:
    run, _watch = first
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True
    assert run.verify["counts"]["fail"] == 0
    with site.api() as api:
        nodes = api.nodes()
        assert sorted(nodes) == api.ready_nodes() == list(PLANES)
    assert [name for name, node in nodes.items() if node.spec.taints] == []
    assert_within(run, BUDGET)
    mode = site.cluster.kubeconfig.stat().st_mode
    assert stat.S_IMODE(mode) == 0o600


def test_a_worker_joins_through_one_control_plane_and_the_others_only_admit_it(
    site: QuickStartSite, processes_before_the_join: dict[str, Any], joined: tuple[Run, ProcessWatch]
) -> None:
    run, _watch = joined
    assert run.status == 0, run.end()
    assert [run.changed().get(name) for name in ("cp1", "cp2")] == [1, 1], run.changed()
    assert_within(run, BUDGET)
    after = site.cluster.processes()
    assert {name: after[name] for name in PLANES} == {name: processes_before_the_join[name] for name in PLANES}


def test_the_sudo_user_installed_packages_that_an_os_update_leaves_alone(
    site: QuickStartSite, first: tuple[Run, ProcessWatch]
) -> None:
    run, _watch = first
    assert set(re.findall(r"SSH CONNECTION FOR USER: (\S+)", run.text)) == {delivered.USER}
    sudo = f"runuser -u {delivered.USER} -- sudo --non-interactive --reset-timestamp true 2>&1 || true"
    assert "a password is required" in site.on("cp1", "sh", "-c", sudo)
    assert hold_problems(site, version=site.version) == []


def test_no_secret_is_in_the_log_or_in_a_process(
    site: QuickStartSite, first: tuple[Run, ProcessWatch], joined: tuple[Run, ProcessWatch]
) -> None:
    text = "".join(run.text for run, _watch in (first, joined))
    watches = [watch for _run, watch in (first, joined)]
    assert sum(watch.scans for watch in watches) > 100
    assert [watch.seen for watch in watches] == [set(), set()]
    assert not TOKEN.findall(text)
    assert not PRIVATE.findall(text)
    assert site.password not in text
    encryption = json.loads(site.on("cp1", "cat", "/etc/kubernetes/encryption/config.yaml"))
    secret = encryption["resources"][0]["providers"][0]["secretbox"]["keys"][0]["secret"]
    assert len(secret) > 20
    assert secret not in text
    # Any other string of 64 hex digits must be a known checksum.
    manifests = f"{delivered.DOWNLOADS}/*/manifest.json"
    public = site.on("cp1", "sh", "-c", f"cat {manifests} /var/lib/quorum-kubeadm/receipts/*.json")
    public += " ".join(publications.all_checksums(publications.build_mirror(site.settings, *site.releases)).values())
    for node in ("cp2", "cp3", WORKER):
        public += site.on(node, "sh", "-c", "cat /var/lib/quorum-kubeadm/receipts/*.json")
    unknown = [found for found in secrets_in(text) if found not in public]
    assert not unknown, f"{len(unknown)} strings that may be certificate keys"


@pytest.mark.parametrize("node", [*PLANES, WORKER])
def test_no_secret_is_left_in_a_temporary_file(site: QuickStartSite, node: str) -> None:
    pattern = r"PRIVATE KEY|\b[a-z0-9]{6}\.[a-z0-9]{16}\b|LS0tLS1CRUdJTiB(FQyB|SU0Eg)?UFJJV"
    assert site.on(node, "sh", "-c", LEFT_OVER.format(pattern=f"{pattern}|{site.password}")).split() == []
    assert "/etc/kubernetes/quorum-kubeadm.json" not in site.on(node, "sh", "-c", "ls -d /etc/kubernetes/* || true")


def test_tokens_and_uploaded_certificates_are_gone(site: QuickStartSite) -> None:
    with site.api() as api:
        names = " ".join(secret.metadata.name for secret in api.core.list_namespaced_secret("kube-system").items)
    assert "bootstrap-token" not in names
    assert "kubeadm-certs" not in names


def test_the_defaults_are_secure(site: QuickStartSite) -> None:
    """Audit logging, disabled profiling, encryption at rest and file modes are each checked by their effect."""
    assert int(site.on("cp1", "sh", "-c", "stat -c %s /var/log/kubernetes/audit/audit.log")) > 0
    with site.api() as api:
        secret = {"metadata": {"name": "e2e"}, "stringData": {"word": "plaintext-e2e"}}
        api.core.create_namespaced_secret("default", secret)
    stored = site.on(
        "cp1", "etcdctl", "--endpoints=https://127.0.0.1:2379", "--cacert=/etc/kubernetes/pki/etcd/ca.crt",
        "--cert=/etc/kubernetes/pki/etcd/server.crt", "--key=/etc/kubernetes/pki/etcd/server.key",
        "get", "/registry/secrets/default/e2e",
    )  # fmt: skip
    assert "k8s:enc:" in stored
    assert "plaintext-e2e" not in stored
    for node in ("cp1", "cp2", "cp3"):
        manifest = site.on(node, "cat", "/etc/kubernetes/manifests/kube-apiserver.yaml")
        assert "--profiling=false" in manifest
        modes = site.on(node, "sh", "-c", "stat -c '%a %n' /etc/kubernetes/*.conf /etc/kubernetes/manifests/*.yaml")
        assert {line.split()[0] for line in modes.splitlines()} == {"600"}
        assert "readOnlyPort: 0" in site.on(node, "cat", "/var/lib/kubelet/config.yaml") or not site.on(
            node, "sh", "-c", "ss -Hltn sport = :10255"
        )


def test_backups_and_certificate_renewal_are_scheduled(site: QuickStartSite) -> None:
    for node in PLANES:
        assert site.on(node, "systemctl", "is-active", f"{BACKUP}.timer", f"{RENEWAL}.timer").split() == ["active"] * 2


def test_the_second_run_changes_and_restarts_nothing(site: QuickStartSite) -> None:
    before = site.cluster.processes()
    run = site.play("site.yml", callback="quorum.kubeadm.progress")
    assert run.status == 0, run.end()
    assert run.changed() == {}
    # The table of the call_budget callback follows the summary.
    shown, summary, _budget = run.text.partition("Finished: 4 hosts; no changes")
    assert summary, run.end()
    assert "verify: passed" in shown
    report, _reach, closing_message = shown.partition("Reach the cluster")
    assert len(report.splitlines()) <= 39, shown
    assert "get nodes" in closing_message
    assert len(closing_message.strip().splitlines()) <= 3, closing_message  # the third is the summary's time
    assert run.verify["ok"] is True
    assert_within(run, NO_OP_BUDGET)
    assert site.cluster.processes() == before


def test_reordering_or_omitting_hosts_never_starts_a_second_cluster(site: QuickStartSite) -> None:
    uid = cluster_uid(site)
    shortened = ("-e", "verify_probe_pods=false", "-e", "verify_timeout=5")
    inventory = site.edit(reordered("cp3", "cp2"), without("cp1"))
    run = site.play("site.yml", "--check", *shortened, inventory=inventory)
    assert "starts the cluster" not in run.text, run.end()
    assert "joins as a control plane" not in run.text, run.end()
    # The proxies would change, so that run has not verified the cluster.
    run = site.play("playbooks/verify.yml", *shortened, inventory=inventory)
    extra = [row for row in run.verify["rows"] if row["status"] != "ok"]
    assert any("cp1" in row["found"] + row["subject"] for row in extra), extra
    assert cluster_uid(site) == uid


def test_verify_sees_the_whole_cluster(site: QuickStartSite) -> None:
    run = site.play("playbooks/verify.yml", "-e", "output=json")
    assert run.status == 0, run.end()
    assert '{"verify":' in run.text
    found = {row["check"]: row["status"] for row in run.verify["rows"]}
    with site.api() as api:
        assert api.ready_nodes() == [*PLANES, WORKER]
    for check in (
        "nodes",
        "etcd",
        "local proxy",
        "packet filter",
        "api",
        "dns",
        "pod network",
        "service",
        "large packets",
        "scheduling",
    ):
        assert found[check] == "ok", run.verify

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`site` on fresh machines, and repeated runs. The tests depend on their order."""

from __future__ import annotations

import json
import re
import stat
from typing import Any

import pytest

from lab import delivered, publications
from tests.e2e.holds import hold_problems
from tests.e2e.support import PRIVATE, TOKEN, ProcessWatch, Run, Site, secrets_in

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


def cluster_uid(site: Site) -> str:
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


@pytest.fixture(scope="session")
def first(site: Site) -> tuple[Run, ProcessWatch]:
    """The first run, at maximum verbosity and without w2."""
    with ProcessWatch(site.password) as watch:
        run = site.play("site.yml", "-vvvv", inventory=site.edit(without("w2")))
    (site.work / "first.log").write_text(run.text, encoding="utf-8")
    return run, watch


def test_check_mode_ends_after_the_plan_on_fresh_machines(site: Site) -> None:
    run = site.play("site.yml", "--check")
    assert run.status == 0, run.end()
    assert "cp1 starts a new cluster" in run.text
    assert run.changed() == {}


def test_fresh_machines_become_a_verified_cluster(site: Site, first: tuple[Run, ProcessWatch]) -> None:
    run, _watch = first
    assert run.status == 0, run.end()
    assert run.verify["ok"] is True
    assert run.verify["counts"]["fail"] == 0
    with site.api() as api:
        nodes = api.nodes()
        assert sorted(nodes) == api.ready_nodes() == ["cp1", "cp2", "cp3", "w1"]
    zones = {name: node.metadata.labels["topology.kubernetes.io/zone"] for name, node in nodes.items()}
    assert zones["cp1"] != zones["cp2"]
    assert_within(run, BUDGET)
    mode = site.cluster.kubeconfig.stat().st_mode
    assert stat.S_IMODE(mode) == 0o600


def test_the_sudo_user_installed_packages_that_an_os_update_leaves_alone(
    site: Site, first: tuple[Run, ProcessWatch]
) -> None:
    run, _watch = first
    assert set(re.findall(r"SSH CONNECTION FOR USER: (\S+)", run.text)) == {delivered.USER}
    sudo = f"runuser -u {delivered.USER} -- sudo --non-interactive --reset-timestamp true 2>&1 || true"
    assert "a password is required" in site.on("cp1", "sh", "-c", sudo)
    assert hold_problems(site, ("cp1", "cp2", "cp3", "w1"), site.version) == []


def test_no_secret_is_in_the_log_or_in_a_process(site: Site, first: tuple[Run, ProcessWatch]) -> None:
    run, watch = first
    assert watch.scans > 100
    assert watch.seen == set()
    assert not TOKEN.findall(run.text)
    assert not PRIVATE.findall(run.text)
    assert site.password not in run.text
    encryption = json.loads(site.on("cp1", "cat", "/etc/kubernetes/encryption/config.yaml"))
    secret = encryption["resources"][0]["providers"][0]["secretbox"]["keys"][0]["secret"]
    assert len(secret) > 20
    assert secret not in run.text
    # Any other string of 64 hex digits must be a known checksum.
    manifests = f"{delivered.DOWNLOADS}/*/manifest.json"
    public = site.on("cp1", "sh", "-c", f"cat {manifests} /var/lib/quorum-kubeadm/receipts/*.json")
    public += " ".join(publications.all_checksums(publications.build_mirror(site.settings, *site.releases)).values())
    for node in ("cp2", "cp3", "w1", "lb1", "lb2"):
        public += site.on(node, "sh", "-c", "cat /var/lib/quorum-kubeadm/receipts/*.json")
    unknown = [found for found in secrets_in(run.text) if found not in public]
    assert not unknown, f"{len(unknown)} strings that may be certificate keys"


@pytest.mark.parametrize("node", ["cp1", "cp2", "cp3", "w1", "lb1"])
def test_no_secret_is_left_in_a_temporary_file(site: Site, node: str) -> None:
    pattern = r"PRIVATE KEY|\b[a-z0-9]{6}\.[a-z0-9]{16}\b|LS0tLS1CRUdJTiB(FQyB|SU0Eg)?UFJJV"
    assert site.on(node, "sh", "-c", LEFT_OVER.format(pattern=f"{pattern}|{site.password}")).split() == []
    assert "/etc/kubernetes/quorum-kubeadm.json" not in site.on(node, "sh", "-c", "ls -d /etc/kubernetes/* || true")


def test_tokens_and_uploaded_certificates_are_gone(site: Site) -> None:
    with site.api() as api:
        names = " ".join(secret.metadata.name for secret in api.core.list_namespaced_secret("kube-system").items)
    assert "bootstrap-token" not in names
    assert "kubeadm-certs" not in names


def test_the_defaults_are_secure(site: Site) -> None:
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


def test_the_second_run_changes_and_restarts_nothing(site: Site) -> None:
    before = site.cluster.processes()
    run = site.play("site.yml", inventory=site.edit(without("w2")), callback="quorum.kubeadm.progress")
    assert run.status == 0, run.end()
    assert run.changed() == {}
    # The table of the call_budget callback follows the summary. The plan would need one more line for w2.
    shown, summary, _budget = run.text.partition("Finished: 6 hosts; no changes")
    assert summary, run.end()
    assert "verify: passed" in shown
    report, _reach, closing_message = shown.partition("Reach the cluster")
    assert len(report.splitlines()) + 1 <= 40, shown
    assert "get nodes" in closing_message
    assert len(closing_message.strip().splitlines()) <= 3, closing_message  # the third is the summary's time
    assert run.verify["ok"] is True
    assert_within(run, NO_OP_BUDGET)
    assert site.cluster.processes() == before


def test_reordering_or_omitting_hosts_never_starts_a_second_cluster(site: Site) -> None:
    uid = cluster_uid(site)
    shortened = ("-e", "verify_probe_pods=false", "-e", "verify_timeout=5")
    run = site.play("site.yml", "--check", *shortened, inventory=site.edit(reordered("cp3", "cp2"), without("w2")))
    assert "starts the cluster" not in run.text, run.end()
    assert "joins as a control plane" not in run.text, run.end()
    extra = [row for row in run.verify["rows"] if row["status"] != "ok"]
    assert any("cp1" in row["found"] + row["subject"] for row in extra), extra
    assert cluster_uid(site) == uid


def test_a_limited_run_joins_a_worker_and_contacts_at_most_one_control_plane(site: Site) -> None:
    before = site.cluster.processes()
    run = site.play("site.yml", "--limit", "w2", inventory=site.edit(reordered("cp3", "cp2", "cp1")))
    assert run.status == 0, run.end()
    others = set(run.calls()) - {"w2"}
    assert len(others) <= 1, run.calls()
    assert all(name.startswith("cp") for name in others)
    after = site.cluster.processes()
    assert {name: after[name] for name in after if name != "w2"} == {
        name: before[name] for name in before if name != "w2"
    }
    assert hold_problems(site, version=site.version) == []


def test_verify_sees_the_whole_cluster(site: Site) -> None:
    run = site.play("playbooks/verify.yml", "-e", "output=json")
    assert run.status == 0, run.end()
    assert '{"verify":' in run.text
    found = {row["check"]: row["status"] for row in run.verify["rows"]}
    with site.api() as api:
        assert api.ready_nodes() == ["cp1", "cp2", "cp3", "w1", "w2"]
    for check in ("nodes", "etcd", "vip", "api", "dns", "pod network", "service", "large packets", "scheduling"):
        assert found[check] == "ok", run.verify

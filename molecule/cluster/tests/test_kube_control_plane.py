"""Both etcd members vote, the API is served through the VIP, and the defaults are secure."""

from __future__ import annotations

import json
import os

import pytest
from testinfra.host import Host

from lab import settings as lab_settings
from tests.consistency.repo import defaults
from tests.e2e.observer import ADMIN_CONF, Observer, connect
from tests.scenarios import scenario_lab

testinfra_hosts = ["ssh://cp1", "ssh://cp2"]
LAB = lab_settings.load({**os.environ, "LAB_NAME": scenario_lab(os.environ["MOLECULE_SCENARIO_NAME"])})
PKI = "/etc/kubernetes/pki"
ETCDCTL = (
    f"ETCDCTL_API=3 etcdctl --cacert {PKI}/etcd/ca.crt --cert {PKI}/etcd/healthcheck-client.crt "
    f"--key {PKI}/etcd/healthcheck-client.key --endpoints https://127.0.0.1:2379"
)


def flags(host: Host, component: str) -> dict[str, str]:
    """Return the flags of the running process, which may differ from its manifest."""
    # Match the command line, because the kernel truncates process names to 15 characters.
    pid = host.check_output(f"pgrep -f '^{component} --'")
    words = host.file(f"/proc/{pid}/cmdline").content_string.split("\0")
    return {name: value for name, _equals, value in (word.partition("=") for word in words[1:])}


def test_both_members_vote_and_are_healthy(host: Host) -> None:
    members = json.loads(host.check_output(f"{ETCDCTL} member list -w json"))["members"]
    assert {member["name"] for member in members} == {"cp1", "cp2"}
    assert not any(member.get("isLearner") for member in members)
    assert host.run(f"{ETCDCTL} endpoint health --cluster").rc == 0


def test_only_root_can_read_etcds_directory(host: Host) -> None:
    """The CIS benchmark requires this (1.1.11, 1.1.12)."""
    directory = host.file("/var/lib/etcd")
    assert (directory.user, directory.group, directory.mode) == ("etcd", "etcd", 0o700)


def test_nodes_are_ready_at_the_version(api: Observer) -> None:
    nodes = api.nodes()
    assert sorted(nodes) == api.ready_nodes() == ["cp1", "cp2", "w1"]
    for node in nodes.values():
        assert node.status.node_info.kubelet_version == f"v{defaults('kube')['kube_version']}"
        assert node.metadata.labels["topology.kubernetes.io/zone"].startswith("zone-")


def test_the_kubeconfig_points_at_the_vip(host: Host) -> None:
    with connect(host.file(ADMIN_CONF).content_string) as api:
        assert api.server == f"https://{LAB.vip}:6443"
        assert api.is_ready()
    # The host itself must reach the VIP, too.
    assert host.check_output(f"curl -fsS -m 5 --cacert {PKI}/ca.crt https://{LAB.vip}:6443/readyz") == "ok"


def test_the_running_components_have_safe_defaults(host: Host) -> None:
    given = flags(host, "kube-apiserver")
    assert given["--profiling"] == "false"
    assert given["--audit-log-path"]
    assert given["--audit-policy-file"]
    assert given["--encryption-provider-config"]
    assert flags(host, "kube-controller-manager")["--profiling"] == "false"
    assert flags(host, "kube-scheduler")["--profiling"] == "false"


def test_secrets_are_encrypted_at_rest(host: Host, api: Observer) -> None:
    name = f"probe-{host.backend.get_hostname()}"
    api.core.create_namespaced_secret("default", {"metadata": {"name": name}, "stringData": {"word": "plainly"}})
    try:
        stored = host.run(f"{ETCDCTL} get /registry/secrets/default/{name} --print-value-only").stdout_bytes
        assert stored.startswith(b"k8s:enc:"), "etcd must store ciphertext"
        assert b"plainly" not in stored
        assert api.core.read_namespaced_secret(name, "default").data == {"word": "cGxhaW5seQ=="}
    finally:
        api.core.delete_namespaced_secret(name, "default")


@pytest.mark.parametrize(
    "path",
    [
        "/etc/kubernetes/admin.conf",
        "/etc/kubernetes/encryption/config.yaml",
        "/etc/kubernetes/manifests/kube-apiserver.yaml",
        "/etc/kubernetes/manifests/etcd.yaml",
        f"{PKI}/ca.key",
        f"{PKI}/etcd/ca.key",
    ],
)
def test_only_root_reads_secrets(host: Host, path: str) -> None:
    found = host.file(path)
    assert (found.user, found.group, found.mode) == ("root", "root", 0o600)


def test_requests_are_audited(host: Host) -> None:
    path = flags(host, "kube-apiserver")["--audit-log-path"]
    line = host.check_output(f"tail -n 1 {path}")
    assert json.loads(line)["kind"] == "Event"


def test_no_join_credentials_are_left(host: Host, api: Observer) -> None:
    secrets = api.core.list_namespaced_secret("kube-system").items
    assert "bootstrap.kubernetes.io/token" not in {secret.type for secret in secrets}
    assert "kubeadm-certs" not in {secret.metadata.name for secret in secrets}
    assert host.check_output("find /run /tmp -name 'kubeadm*' -type f") == ""

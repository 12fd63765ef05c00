"""Preflight: where the software comes from."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.software import HOST_PACKAGES, LB_PACKAGES
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_origin
from tests.consistency.repo import ROOT, load
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import WORKERS, blank, existing


def test_a_mirror_has_to_be_named() -> None:
    world = blank()
    world.cluster["kube_source"] = "mirror"
    found = {finding.next_step for finding in world.findings("source") if finding.level == "fatal"}
    assert found == {"Set kube_source_repository", "Set kube_source_files"}
    world.cluster["kube_source_repository"] = "https://mirror.example.com/v{series}/{kind}"
    world.cluster["kube_source_files"] = "https://mirror.example.com:8443/files"
    assert all(finding.level == "warning" for finding in world.findings("source"))


@pytest.mark.parametrize("value", ["mirror.example.com", "https://u:p@mirror/", "https://m/ x", "ftp://m/"])
def test_a_url_that_is_none(value: object) -> None:
    world = blank()
    world.cluster["kube_source_files"] = value
    assert "http or https URL" in world.only_finding("input").next_step


def test_checksums_that_only_the_publisher_knows_are_told(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(download_list, "CHECKSUMS", {})
    world = blank()
    world.cluster["kube_source"] = "public"
    finding = world.only_finding("source", "warning")
    for name in ("containerd-2.4.2-linux-amd64.tar.gz", "runc.amd64", "etcd-v3.6.16-linux-amd64.tar.gz"):
        assert name in finding.found
    world.cluster["kube_source_checksums"] = {"https://h/a": "a" * 63}
    assert "64 hexadecimal digits" in world.only_finding("input").next_step


def test_the_default_files_cause_no_warning_about_checksums() -> None:
    world = blank()
    world.cluster |= {"kube_source": "public", "kube_version": DEFAULT_VERSION}
    assert world.findings("source") == []
    world.cluster["kube_runc_version"] = "1.5.99"
    assert "known for runc.amd64, so" in world.only_finding("source", "warning").found
    world.cluster["kube_source_packages"] = False
    assert "cni-plugin-flannel" in world.only_finding("source", "warning").found


@pytest.mark.parametrize(("source", "fatal"), [("bundle", 1), ("public", 0)])
def test_with_a_bundle_nothing_is_installed_from_a_network(source: str, fatal: int) -> None:
    world = blank()
    world.cluster["kube_source"] = source
    del world.nodes["w1"]["packages"]["socat"]
    del world.nodes["lb1"]["packages"]["keepalived"]
    found = [finding for finding in world.findings("packages") if finding.level == "fatal"]
    assert len(found) == 2 * fatal
    if fatal:
        assert {finding.host: finding.found.split(";")[0] for finding in found} == {
            "w1": "required packages are missing, and bundles do not include them: socat",
            "lb1": "required packages are missing, and bundles do not include them: keepalived",
        }


def test_a_system_that_nobody_knows_is_not_judged_by_names() -> None:
    world = blank()
    for name in WORKERS:
        world.nodes[name]["os"]["family"] = "Suse"
        world.nodes[name]["packages"] = {}
    assert not world.findings("packages")


def test_kubernetes_packages_are_foreign_beside_a_bundle_alone() -> None:
    world = blank()
    world.nodes["w1"]["packages"]["kubelet"] = "1.36.3-1.1"
    assert "kubelet 1.36.3-1.1" in world.only_finding("packages", "warning").found
    world.cluster["kube_source"] = "public"
    assert not world.findings("packages")


def test_the_lists_are_the_roles_own() -> None:
    for family, names in HOST_PACKAGES.items():
        assert load(ROOT / "roles" / "kube_host" / "vars" / f"{family}.yml")["kube_host_packages"] == list(names)
        assert load(ROOT / "roles" / "kube_lb" / "vars" / f"{family}.yml")["kube_lb_packages"] == list(LB_PACKAGES)


def test_preflight_looks_for_all_of_them() -> None:
    looked_for = load(ROOT / "roles" / "kube_preflight" / "vars" / "main.yml")["__kube_preflight_known_packages"]
    for name in (*LB_PACKAGES, *(name for names in HOST_PACKAGES.values() for name in names)):
        assert name in looked_for


def test_fault_34_a_new_machine_with_docker_is_refused() -> None:
    world = blank()
    world.nodes["w1"]["packages"] |= {"containerd.io": "2.2.1-1", "docker-ce": "5:29.1"}
    finding = world.only_finding("packages")
    assert "containerd.io 2.2.1-1, docker-ce 5:29.1" in finding.found
    assert "apt-get remove --yes containerd.io docker-ce" in finding.next_step
    world.nodes["w1"]["os"]["family"] = "RedHat"
    assert any("dnf remove" in finding.next_step for finding in world.findings("packages"))


@pytest.mark.parametrize("marker", [None, {"action": "join", "started": 1}])
def test_a_node_never_loses_the_programs_that_it_runs_with(marker: dict[str, object] | None) -> None:
    world = existing()
    world.nodes["w1"]["packages"]["containerd.io"] = "2.2.1-1"
    world.kubernetes("w1")["marker"] = marker
    finding = world.only_finding("packages", "warning")
    assert finding.next_step == "Hold the package instead of removing it: apt-mark hold containerd.io"
    world.nodes["w1"]["origin"] = {"held_packages": ["containerd.io"]}
    assert not world.findings("packages")


def test_files_of_an_older_pod_network_are_named() -> None:
    world = blank()
    world.nodes["w1"]["origin"] = {"cni_files": ["10-calico.conflist", "calico-kubeconfig", "10-flannel.conflist"]}
    finding = world.only_finding("cni")
    assert finding.host == "w1"
    path = "/etc/cni/net.d/10-calico.conflist"
    assert finding.next_step.endswith(f"{path} {path}.old If that does not help, undo it: mv {path}.old {path}")
    # With a custom manifest, preflight cannot tell which file is the right one.
    world.cluster["kube_cni"] = "manifest"
    assert world.only_finding("cni", "warning")


@pytest.mark.parametrize("files", [["10-flannel.conflist"], [], ["cni.lock"]])
def test_files_that_do_no_harm(files: list[str]) -> None:
    world = blank()
    world.nodes["w1"]["origin"] = {"cni_files": files}
    assert not world.findings("cni")


def test_podman_s_file_comes_after_the_right_one() -> None:
    world = blank()
    world.nodes["w1"]["origin"] = {"cni_files": ["87-podman-bridge.conflist"]}
    assert "first pods" in world.only_finding("cni", "warning").found


def test_a_node_and_an_interrupted_join_have_files_of_their_own_network() -> None:
    world = existing()
    world.nodes["w1"]["origin"] = {"cni_files": ["05-cilium.conflist"]}
    assert not world.findings("cni")
    world.kubernetes("w1").update(kubelet_conf=None, marker={"action": "join", "started": 1})
    assert not world.findings("cni")


HAPROXY = "global\n    daemon\ndefaults\n    mode http\n"


@pytest.mark.parametrize(
    ("text", "state", "count"),
    [
        (HAPROXY + "frontend web\n    bind :443\n  listen db\n", "active", 1),
        (HAPROXY + "frontend main\n    bind *:5000\n", "inactive", 0),
        (HAPROXY, "active", 0),
        ("# Kept by quorum.kubeadm.\n" + HAPROXY + "frontend api\n", "active", 0),
    ],
)
def test_a_load_balancer_that_serves_others_keeps_its_configuration(
    tmp_path: Path, text: str, state: str, count: int
) -> None:
    world, host = blank(), FakeHost(tmp_path)
    host.write("/etc/haproxy/haproxy.cfg", text)
    world.nodes["lb1"] |= {"origin": read_origin(host), "units": {"haproxy": {"active": state}}}
    findings = world.findings("load-balancer")
    assert [finding.host for finding in findings] == ["lb1"] * count
    assert all("(frontend web, listen db)" in finding.found for finding in findings)


@pytest.mark.parametrize(
    ("source", "scheme", "count"), [("mirror", "http", 2), ("mirror", "https", 0), ("bundle", "http", 0)]
)
def test_a_mirror_without_tls_causes_a_warning(source: str, scheme: str, count: int) -> None:
    world = blank()
    world.cluster["kube_source"] = source
    world.cluster["kube_source_repository"] = f"{scheme}://mirror.example.com/v{{series}}/{{kind}}"
    world.cluster["kube_source_files"] = f"{scheme}://mirror.example.com/files"
    assert [found.level for found in world.findings("source") if "uses http://" in found.found] == ["warning"] * count


def test_the_remedy_for_clones_removes_both_copies_of_the_machine_id() -> None:
    world = blank()
    world.nodes["w1"]["machine_id"] = world.nodes["cp1"]["machine_id"]
    assert "/etc/machine-id /var/lib/dbus/machine-id" in world.only_finding("duplicate-machine-id").next_step

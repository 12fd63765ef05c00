# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Processes are found by their container or unit, never by their name."""

from __future__ import annotations

import json
import os
import re
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import processes as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from tests.unit.doubles.processes import (
    API_UID,
    STATIC_UID,
    SYSTEMD_V2,
    run_container,
    run_namesakes,
    run_process,
    run_unit,
    stat_line,
    write,
)
from tests.unit.plugins.module_utils.host.test_host_kubernetes import kubelet_certificate

POD = "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod{escaped}.slice"
OUTER = f"/machine.slice/libpod-{'e' * 64}.scope"
# The cgroup of the host's init, and that of a container.
LAYOUTS = {
    "v2 systemd": ("", SYSTEMD_V2),
    "v2 cgroupfs": ("", "0::/kubepods/burstable/pod{uid}/{id}\n"),
    "v1 cgroupfs": ("", "4:memory:/kubepods/pod{uid}/{id}\n1:name=systemd:/system.slice/containerd.service\n"),
    "v1 out of its devices cgroup": (
        "",
        f"5:devices:{POD}\n1:name=systemd:{POD}/cri-containerd-{{id}}.scope\n0::/\n",
    ),
    "mixed drivers": (
        "",
        "0::/system.slice/containerd.service/kubepods-burstable-pod{escaped}.slice:cri-containerd:{id}\n",
    ),
    "a host that is a container": (OUTER, f"1:name=systemd:{OUTER}{POD}/cri-containerd-{{id}}.scope\n"),
}


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(str(tmp_path))


def pids(host: Host, component: str = "etcd") -> list[int]:
    return [process.pid for process in subject.static_pod_processes(host, component)]


@pytest.mark.parametrize("bundles", [subject.BUNDLES, None])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_only_the_static_pod_is_found(host: Host, layout: str, bundles: str | None) -> None:
    root, cgroups = LAYOUTS[layout]
    write(host, "/proc/1/cgroup", f"1:name=systemd:{root}/init.scope\n")
    run_process(host, 3, ["/opt/app/bin/etcd"], f"1:name=systemd:{root}/system.slice/etcd.service\n")
    run_container(host, 4, "etcd", pod="etcd-0", namespace="shop", uid=API_UID, cgroups=cgroups, bundles=bundles)
    run_container(host, 5, "etcd", pod="etcd-0", uid=API_UID, cgroups=cgroups, bundles=bundles)
    run_container(host, 6, "exporter", ["etcd"], pod="etcd-cp1", cgroups=cgroups, bundles=bundles)
    assert pids(host) == []
    own = run_container(host, 20, "etcd", ["renamed", "--name=cp1"], cgroups=cgroups, bundles=bundles)
    run_process(host, 10, ["etcdctl"], own, ticks=500)
    assert pids(host) == [20, 10]
    [container] = subject.static_pod_containers(host, "etcd")
    assert (container.main.pid, container.argv, container.pod_uid) == (20, ("renamed", "--name=cp1"), STATIC_UID)


@pytest.mark.parametrize("bundles", [subject.BUNDLES, None])
def test_other_static_pods_with_the_same_container_name_are_not_found(host: Host, bundles: str | None) -> None:
    write(host, KUBELET_CERTIFICATE, kubelet_certificate("system:node:cp1"))
    pods = [("kube-system", "etcd-events-cp1"), ("shop", "etcd-cp1"), ("kube-system", "etcd-cp1")]
    for pid, (namespace, pod) in enumerate(pods, 4):
        uid = str(pid) * 32
        run_container(host, pid, "etcd", pod=pod, namespace=namespace, uid=uid, bundles=bundles)
        write(host, f"/var/log/pods/{namespace}_{pod}_{uid}/etcd/0.log", "")
    assert pids(host) == [6]


@pytest.mark.parametrize(("node", "uid"), [("renamed", STATIC_UID), ("cp1", API_UID)])
def test_a_renamed_node_or_a_custom_uid_does_not_hide_the_pod(host: Host, node: str, uid: str) -> None:
    write(host, KUBELET_CERTIFICATE, kubelet_certificate(f"system:node:{node}"))
    run_container(host, 20, "etcd", uid=uid)
    assert pids(host) == [20]


def test_a_cluster_inside_a_pod_is_not_ours(host: Host) -> None:
    outer = run_container(host, 4, "kind", pod="ci-0", namespace="ci", uid=API_UID).strip()
    run_container(host, 5, "etcd", cgroups=f"{outer}/kubepods/pod{{uid}}/{{id}}\n", bundles=None)
    assert pids(host) == []


def test_a_custom_state_directory_is_found_through_the_shim(host: Host) -> None:
    run_container(host, 20, "etcd", image="etcd:3.6.5-0", bundles="/srv/state/k8s.io")
    os.makedirs(host.real("/srv/state/k8s.io/sandbox"))
    os.makedirs(host.real("/proc/1"))
    os.symlink(host.real("/srv/state/k8s.io/sandbox"), host.real("/proc/1/cwd"))
    assert [container.image for container in subject.static_pod_containers(host, "etcd")] == ["etcd:3.6.5-0"]


def test_a_sandbox_is_no_container_and_a_damaged_bundle_hides_nothing(host: Host) -> None:
    run_container(host, 20, "etcd")
    [bundle] = Path(host.real(subject.BUNDLES)).glob("*/config.json")
    bundle.write_text('{"process": ')
    assert pids(host) == [20]
    bundle.write_text(json.dumps({"annotations": {"io.kubernetes.cri.container-type": "sandbox"}}))
    assert subject.read_containers(host) == []


@pytest.mark.parametrize(("threads", "expected"), [(1, []), (2, [20])])
def test_a_zombie_runs_until_its_last_thread_has_exited(host: Host, threads: int, expected: list[int]) -> None:
    run_container(host, 20, "etcd")
    write(host, "/proc/20/stat", stat_line(20, "a) b", "Z", threads=threads))
    assert pids(host) == expected


@pytest.mark.parametrize("root", ["", OUTER])
@pytest.mark.parametrize("line", ["0::{}\n", "4:memory:/\n1:name=systemd:{}\n0::/\n"])
def test_a_unit_is_found_by_its_cgroup(host: Host, root: str, line: str) -> None:
    paths = {
        1: "/init.scope",
        4: "/system.slice/docker-1.scope/system.slice/haproxy.service",
        5: "/user.slice/user-0.slice/user@0.service/app.slice/haproxy.service",
        6: "/system.slice/my-haproxy.service",
        7: "/system.slice/haproxy.service",
        8: "/edge.slice/haproxy.service/worker",
    }
    for pid, path in paths.items():
        run_process(host, pid, ["haproxy"], line.format(root + path))
    assert [process.pid for process in subject.unit_processes(host, "haproxy.service")] == [7, 8]


def test_namesakes_are_not_in_the_unit(host: Host) -> None:
    run_namesakes(host, "haproxy")
    run_unit(host, 20, "haproxy", "T")
    assert [(process.pid, process.state) for process in subject.unit_processes(host, "haproxy.service")] == [(20, "T")]


def test_the_collection_never_selects_a_process_by_its_name() -> None:
    root, by_name = Path(__file__).parents[5], re.compile(r"\b(?:pkill|pgrep|pidof|killall|vrrp_track_process)\b")
    files = [path for folder in ("plugins", "roles", "playbooks", "docs") for path in (root / folder).rglob("*")]
    sources = [path for path in files if path.suffix in (".py", ".yml", ".j2", ".md", ".sh", "") and path.is_file()]
    assert len(sources) > 100
    assert [path for path in sources if by_name.search(path.read_text(errors="replace"))] == []


def test_the_real_kernel_format_is_read() -> None:
    process = subject.read_process(Host(), os.getpid())
    assert process is not None
    assert process.parent == os.getppid()
    assert 0 < time.time() - process.started_at < 86400

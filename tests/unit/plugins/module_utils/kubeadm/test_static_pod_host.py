# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's static pods: manifests in a directory, and health checks against real loopback ports."""

from __future__ import annotations

import http.server
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import Mock, call

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.component_health import health_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.manifest_flags import flag
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import static_pod_host as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from tests.unit.doubles.processes import API_UID, run_container, run_namesakes
from tests.unit.plugins.module_utils import etcd_manifests
from tests.unit.plugins.module_utils.self_signed import self_signed

MANAGER, SCHEDULER = "kube-controller-manager", "kube-scheduler"
MANIFEST = """apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: 192.0.2.11:6443
  name: kube-apiserver
spec:
  containers:
  - command:
    - kube-apiserver
    - --advertise-address=192.0.2.11
    - --secure-port=7443
    - "--bind-address=192.0.2.11"
    - '--audit-log-path=/var/log/a b.log'
    - --tls-cert-file=/etc/kubernetes/pki/apiserver.crt
    image: registry.k8s.io/kube-apiserver:v1.36.3
    imagePullPolicy: IfNotPresent
"""


@pytest.fixture(name="pods")
def host_in_a_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> subject.StaticPodHost:
    (tmp_path / "etc/manifests").mkdir(parents=True)
    (tmp_path / "var").mkdir()
    monkeypatch.setattr(subject, "MANIFESTS", str(tmp_path / "etc/manifests"))
    monkeypatch.setattr(subject, "SAVED_MANIFESTS", str(tmp_path / "var/manifests"))
    monkeypatch.setattr(subject, "SCRATCH_DIR", str(tmp_path / "run"))
    monkeypatch.setattr(subject, "LOG_PATTERN", str(tmp_path / "log/kube-system_{component}-*/{component}/*.log"))
    return subject.StaticPodHost()


# Parsing manifests


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("secure-port", "7443"),
        ("bind-address", "192.0.2.11"),
        ("audit-log-path", "/var/log/a b.log"),
        ("tls-cert-file", "/etc/kubernetes/pki/apiserver.crt"),
        ("address", ""),
        ("tls-cert", ""),
        ("secure.port", ""),
    ],
)
def test_flags_are_found_by_exact_name(name: str, value: str) -> None:
    assert flag(MANIFEST, name) == value


@pytest.mark.parametrize(
    ("component", "flags", "url"),
    [
        (API, [], "https://127.0.0.1:6443/readyz"),
        (API, ["secure-port=7443"], "https://127.0.0.1:7443/readyz"),
        (API, ["bind-address=0.0.0.0"], "https://127.0.0.1:6443/readyz"),
        (API, ["bind-address=::"], "https://127.0.0.1:6443/readyz"),
        (API, ["bind-address=2001:db8::1"], "https://[2001:db8::1]:6443/readyz"),
        (API, ["bind-address=192.0.2.11"], "https://192.0.2.11:6443/readyz"),
        (MANAGER, ["bind-address=127.0.0.1"], "https://127.0.0.1:10257/healthz"),
        (SCHEDULER, [], "https://127.0.0.1:10259/livez"),
        (ETCD, [], "http://127.0.0.1:2381/health?exclude=NOSPACE"),
        (
            ETCD,
            ["listen-metrics-urls=http://127.0.0.1:9,http://192.0.2.11:9"],
            "http://127.0.0.1:9/health?exclude=NOSPACE",
        ),
    ],
)
def test_health_url_of_a_component(component: str, flags: list[str], url: str) -> None:
    manifest = "".join(f"    - --{flag}\n" for flag in flags)
    assert health_url(component, manifest) == url


# Health checks


@contextmanager
def server(status: int, certificate: Path | None = None) -> Iterator[tuple[str, list[str]]]:
    """Serve a component's health endpoint. Yields its URL and the requested paths."""
    asked: list[str] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            asked.append(self.path)
            self.send_response(status)
            self.end_headers()

        def log_message(self, *words: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            listener.socket = context.wrap_socket(listener.socket, server_side=True)
        thread = threading.Thread(target=listener.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        yield f"{'https' if certificate else 'http'}://127.0.0.1:{listener.server_port}", asked
        listener.shutdown()
        thread.join()


@pytest.fixture(scope="module")
def certificate(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return self_signed(tmp_path_factory.mktemp("tls") / "server.pem")


@pytest.mark.parametrize("tls", [False, True])
@pytest.mark.parametrize(("status", "found"), [(200, ""), (500, "returned 500"), (503, "returned 503")])
def test_only_200_is_healthy(certificate: Path, tls: bool, status: int, found: str) -> None:
    with server(status, certificate if tls else None) as (url, asked):
        error = subject.health_error(f"{url}/health")
    assert error == (f"{url}/health {found}" if found else "")
    assert asked == ["/health"]


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_closed_port_is_unhealthy(scheme: str) -> None:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    assert subject.health_error(f"{scheme}://127.0.0.1:{port}/health").startswith(
        f"{scheme}://127.0.0.1:{port}/health is not responding ("
    )


def test_url_without_a_port_is_unhealthy() -> None:
    assert "is not responding" in subject.health_error("http://localhost/health")


def test_other_protocol_is_unhealthy() -> None:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        listener.listen()

        def serve() -> None:
            connection, _peer = listener.accept()
            with connection:
                connection.recv(512)
                connection.sendall(b"SSH-2.0\r\n")

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        found = subject.health_error(f"http://127.0.0.1:{listener.getsockname()[1]}/health")
        thread.join()
    assert found.endswith("is not responding (the response is not HTTP)")


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    """A host whose /proc is a directory."""
    made = Host(str(tmp_path / "host"))
    monkeypatch.setattr(subject, "Host", lambda: made)
    return made


def test_health_of_a_stopped_component_is_not_checked(pods: subject.StaticPodHost, host: Host) -> None:
    """Another process may be using its port."""
    with server(200) as (url, asked):
        manifest = f"    - --listen-metrics-urls={url}\n"
        run_namesakes(host, ETCD)
        assert pods.health_problem(ETCD, manifest) == "it is not running"
        assert asked == []
        run_container(host, 7, ETCD)
        assert pods.health_problem(ETCD, manifest) == ""
        assert asked == ["/health?exclude=NOSPACE"], "etcd returned 503 without it as long as it has no space"


def test_only_the_static_pod_is_stopped(pods: subject.StaticPodHost, host: Host) -> None:
    with subprocess.Popen(["sleep", "60"]) as process, subprocess.Popen(["sleep", "60"]) as application:
        try:
            run_container(host, process.pid, ETCD)
            run_container(host, application.pid, ETCD, pod="etcd-0", namespace="shop", uid=API_UID)
            process.send_signal(signal.SIGSTOP)
            # If two signals are pending, the kernel delivers the fatal one first.
            os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT)
            pods.stop_processes(ETCD, by_force=False)
            assert process.poll() is None, "a frozen process does not hear it"
            pods.stop_processes(ETCD, by_force=True)
            assert process.wait(10) == -signal.SIGKILL
            # The process has exited since it was listed.
            pods.stop_processes(ETCD, by_force=True)
            shutil.rmtree(host.real(f"/proc/{process.pid}"))
            assert not pods.is_running(ETCD)
            with pytest.raises(subprocess.TimeoutExpired):
                application.wait(0.1)
        finally:
            process.kill()
            application.kill()


def test_the_static_pod_is_compared_with_its_manifest(pods: subject.StaticPodHost, host: Host) -> None:
    manifest = etcd_manifests.manifest(("--new=1",))
    run_namesakes(host, ETCD)
    assert pods.differences(ETCD, manifest) == []
    run_container(host, 7, ETCD, etcd_manifests.command(()), image="registry.k8s.io/etcd:3.5.1-0")
    assert pods.differences(ETCD, manifest) == [
        "it runs the image registry.k8s.io/etcd:3.5.1-0 instead of registry.k8s.io/etcd:3.6.16-0",
        "its flags differ from the manifest: --new",
    ]


# Manifests


def test_manifest_is_written_atomically_and_private(pods: subject.StaticPodHost, tmp_path: Path) -> None:
    path = tmp_path / "etc/manifests/etcd.yaml"
    pods.write_manifest(ETCD, "one")
    first = path.stat()
    assert (pods.manifests(), first.st_mode & 0o777) == ({ETCD: "one"}, 0o600)
    pods.write_manifest(ETCD, "two")
    assert pods.manifests() == {ETCD: "two"}
    assert path.stat().st_ino != first.st_ino, "a file that is written in place can be read half"
    assert [one.name for one in (tmp_path / "etc").iterdir()] == ["manifests"]
    assert [one.name for one in path.parent.iterdir()] == ["etcd.yaml"]


def test_failed_write_keeps_the_old_manifest(pods: subject.StaticPodHost, monkeypatch: pytest.MonkeyPatch) -> None:
    pods.write_manifest(ETCD, "one")

    def full(_descriptor: int) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(subject.os, "fsync", full)
    with pytest.raises(OSError, match="No space"):
        pods.write_manifest(ETCD, "two")
    assert pods.manifests() == {ETCD: "one"}


def test_working_manifest_is_saved_once(pods: subject.StaticPodHost, tmp_path: Path) -> None:
    pods.write_manifest(API, "worked")
    pods.save_manifest(API)
    assert (pods.manifests(), pods.saved_manifests()) == ({}, {API: "worked"})
    kept = tmp_path / "var/manifests"
    assert kept.stat().st_mode & 0o777 == 0o700
    assert (kept / "kube-apiserver.yaml").stat().st_mode & 0o777 == 0o600
    pods.write_manifest(API, "tried")
    pods.save_manifest(API)
    assert (pods.manifests(), pods.saved_manifests()) == ({}, {API: "worked"})
    pods.delete_saved()
    assert pods.saved_manifests() == {}
    assert list((tmp_path / "var").iterdir()) == []


def test_incomplete_copy_is_no_saved_manifest(pods: subject.StaticPodHost, tmp_path: Path) -> None:
    (tmp_path / "var/manifests").mkdir()
    (tmp_path / "var/manifests/.etcd.yaml.quorum-new-999999999").write_text("hal")
    assert pods.saved_manifests() == {}
    pods.write_manifest(ETCD, "whole")
    pods.save_manifest(ETCD)
    assert pods.saved_manifests() == {ETCD: "whole"}


def test_saved_manifests_are_deleted_together(
    pods: subject.StaticPodHost, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in (ETCD, API):
        pods.write_manifest(name, "worked")
        pods.save_manifest(name)

    def killed(_folder: str, **_options: Any) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as patched:
        patched.setattr(subject.shutil, "rmtree", killed)
        with pytest.raises(KeyboardInterrupt):
            pods.delete_saved()
    assert pods.saved_manifests() == {}
    pods.delete_saved()
    assert list((tmp_path / "var").iterdir()) == []
    pods.delete_saved()


def test_removed_manifest_is_not_saved(pods: subject.StaticPodHost) -> None:
    pods.write_manifest(API, "tried")
    pods.remove(API)
    pods.remove(API)
    assert (pods.manifests(), pods.saved_manifests()) == ({}, {})


def test_other_files_are_ignored(pods: subject.StaticPodHost, tmp_path: Path) -> None:
    (tmp_path / "etc/manifests/keepalived.yaml").write_text("x")
    assert pods.manifests() == {}


def test_log_ends_with_the_newest_lines_and_has_no_secrets(pods: subject.StaticPodHost, tmp_path: Path) -> None:
    folder = tmp_path / "log/kube-system_etcd-cp1_1/etcd"
    folder.mkdir(parents=True)
    (folder / "0.log").write_text("older\n")
    (folder / "1.log").write_text(
        "".join(f"line {n}\n" for n in range(30)) + f"token abcdef.0123456789abcdef {'x' * 400}\n"
    )
    subject.os.utime(folder / "0.log", (1, 1))
    log = pods.recent_log(ETCD)
    lines = [line for line in log.splitlines() if line.startswith("etcd: ")]
    assert len(lines) == subject.LOG_LINES
    assert lines[0] == "etcd: line 11"
    assert "older" not in log
    assert "abcdef.0123456789abcdef" not in log
    assert max(map(len, lines)) <= 310
    assert "etcd: " not in pods.recent_log(API)


@pytest.mark.parametrize(
    ("delay", "container", "pod", "restarts"),
    [
        ("2m40s", ETCD, "etcd-cp2_kube-system", True),
        ("40s", ETCD, "etcd-cp2_kube-system", True),
        ("20s", ETCD, "etcd-cp2_kube-system", False),
        ("5m0s", ETCD, "etcd-0_shop", False),
        ("5m0s", SCHEDULER, "kube-scheduler-cp2_kube-system", False),
    ],
)
def test_only_a_long_backoff_of_the_static_pod_restarts_the_kubelet(
    monkeypatch: pytest.MonkeyPatch, delay: str, container: str, pod: str, *, restarts: bool
) -> None:
    message = f"back-off {delay} restarting failed container={container} pod={pod}(a1e6771480b41627381fb699accef793)"
    host = Mock()
    host.run.return_value.out = f'"Error syncing pod, skipping" err="CrashLoopBackOff: \\"{message}\\""\n'
    monkeypatch.setattr(subject, "Host", lambda: host)
    subject.StaticPodHost().reset_backoff([ETCD, API])
    assert (call(["systemctl", "try-restart", "kubelet.service"]) in host.run.call_args_list) == restarts


# Manifests generated by kubeadm

KUBEADM = f"""#!{sys.executable}
import os, pathlib, sys
folder, words = pathlib.Path(os.environ["KUBEADM_INIT_DRYRUN_DIR"]), sys.argv[1:]
assert words[:2] == ["init", "phase"] and "--dry-run" in words, words
config = open(words[words.index("--config") + 1]).read()
if "broken" in config:
    print("no such field, token abcdef.0123456789abcdef")
    sys.exit(3)
names = ["etcd"] if words[2:4] == ["etcd", "local"] else ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
for name in names:
    (folder / f"{{name}}.yaml").write_text(name + " of " + str(len(config) > 0))
"""


@pytest.fixture(name="kubeadm")
def played_kubeadm(tmp_path: Path) -> str:
    path = tmp_path / "kubeadm"
    path.write_text(KUBEADM)
    path.chmod(0o755)
    return str(path)


CONTROLLER = {"controllerManager": {"extraArgs": [{"name": "cloud-provider", "value": "external"}]}}


@pytest.mark.parametrize(
    ("cluster", "etcd"),
    [
        ({}, True),
        ({"etcd": {"local": {"imageTag": "3.6.16-0"}}}, True),
        (CONTROLLER, True),
        ({"etcd": {"external": {"endpoints": ["https://192.0.2.31:2379"]}}}, False),
    ],
)
def test_manifests_from_a_dry_run_of_kubeadm(
    pods: subject.StaticPodHost, kubeadm: str, tmp_path: Path, cluster: dict[str, Any], etcd: bool
) -> None:
    documents = [{"kind": "InitConfiguration"}, {"kind": "ClusterConfiguration", **cluster}]
    wanted = pods.generate_manifests(kubeadm, documents, 20)
    assert wanted[API] == "kube-apiserver of True"
    assert (ETCD in wanted, MANAGER in wanted, SCHEDULER in wanted) == (etcd, True, True)
    assert list((tmp_path / "run").iterdir()) == [], "nothing stays of it"
    assert pods.manifests() == {}


def test_configuration_error_of_kubeadm(pods: subject.StaticPodHost, kubeadm: str, tmp_path: Path) -> None:
    with pytest.raises(CommandError, match="could not generate the static pod manifests") as caught:
        pods.generate_manifests(kubeadm, [{"kind": "ClusterConfiguration", "broken": json.dumps("x")}], 20)
    assert "no such field" in caught.value.found
    assert "abcdef.0123456789abcdef" not in str(caught.value)
    assert list((tmp_path / "run").iterdir()) == []

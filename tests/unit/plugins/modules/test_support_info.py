"""A support bundle from a host and an API on which secrets are planted: none may reach the archive."""

from __future__ import annotations

import base64
import gzip
import json
import random
import stat
import tarfile
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.log_lines import shortened
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_text import hide_shapes
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.cluster_files import collect_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import CUT, BundlePart, TimeSpan, fit
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.host_files import collect_host, lines_within
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import collection_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.support_plan import make_request
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import (
    assemble,
    inventory_secrets,
    write_archive,
)
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.plugins.modules.support import run_module

NOW = 1_700_000_000.0
SPAN = TimeSpan(NOW - 3600, NOW)
STAMP = format_time(NOW - 60)
MIB = 1 << 20
STATUS: dict[str, Any] = {
    "collection_version": "0.1.0",
    "cluster": "prod",
    "time": STAMP,
    "summary": {},
    "hosts": [],
    "problems": [],
    "notes": [],
}
POD = "var/log/pods/kube-system_etcd-cp1_1/etcd"


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def random_base64(size: int) -> str:
    return base64.b64encode(random.Random(size).randbytes(size)).decode()


KEY_LINES = [random_base64(192)[start : start + 64] for start in range(0, 256, 64)]
KEY = "\n".join(["-----BEGIN EC PRIVATE KEY-----", *KEY_LINES, "c2hvcnQ=", "-----END EC PRIVATE KEY-----"])
# Text, and the part of it that is secret.
SHAPED = [
    (KEY, "c2hvcnQ"),
    (json.dumps({"pem": KEY}), "c2hvcnQ"),
    (f"a key whose first line was rotated away: {KEY_LINES[2]}", KEY_LINES[2]),
    (f"client-key-data: {b64(KEY)}", b64(KEY)[40:80]),
    (f"loaded {random_base64(32)}", random_base64(32)),
    ("kubeadm join abcdef.0123456789ghijkl", "0123456789ghijkl"),
    (f"kubeadm join --certificate-key {'5a' * 32}", "5a5a"),
    ("sent eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.hunter2-signature", "hunter2"),
    ('Authorization = ["Basic aHVudGVyMjpodW50ZXIy"]', "aHVudGVy"),
    ("-H 'Authorization: Bearer hunter2-opaque'", "hunter2"),
    ("proxyconnect http://alice:p@ss-hunter2@proxy.example.com:3128", "hunter2"),
    ("https://hunter2@git.example.com/x", "hunter2"),
    ('Get "https://s3.example.com/blob?X-Amz-Signature=hunter2": EOF', "hunter2"),
    ("    - --oidc-client-secret=hunter2", "hunter2"),
    ('  password = "two words hunter2"', "hunter2"),
    (r'msg="{\"password\":\"hunter2\"}"', "hunter2"),
    ("AWS_SECRET_ACCESS_KEY=hunter2", "hunter2"),
    ("Env:[]EnvVar{EnvVar{Name:DSN,Value:a,hunter2,ValueFrom:nil,},}", "hunter2"),
    ('Response Body: {"kind":"Secret","data":{"x":"hunter2"}}', "hunter2"),
    ("    env:\n    - name: DSN\n      value: |\n        hunter2\n    image: etcd", "hunter2"),
    ("staticPodURLHeader:\n  X-Key:\n  - hunter2\nkind: x", "hunter2"),
    ("    auth_pass hunter2", "hunter2"),
    ("  stats auth admin:hunter2", "hunter2"),
    ("token hunter.0123456789ghijkl", "hunter"),
    ("Bearer hunter2", "hunter2"),
    ("eyJhunter2.payload", "hunter2"),
    ("https://hunter2:x@registry.test/v2", "hunter2"),
    ('https://store.test/blob?signature="hunter2"', "hunter2"),
    ('err="bad flag --token-value=hunter2"', "hunter2"),
    ('{"secretString":"two words hunter2"}', "hunter2"),
    ("password=/var/hunter2", "hunter2"),
    ("password=(a'hunter2", "hunter2"),
    ("password='a, hunter2'", "hunter2"),
    ("token=Basic hunter2hunter2", "hunter2"),
]
USEFUL = [
    "- --authorization-mode=Node,RBAC",
    "- --enable-bootstrap-token-auth=true",
    "- --kubelet-client-key=/etc/kubernetes/pki/apiserver-kubelet-client.key",
    "- --tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
    "- --token-auth-file=/etc/kubernetes/tokens.csv",
    "- --requestheader-allowed-names=front-proxy-client",
    "authorization:\n  mode: Webhook",
    f"StopContainer for {'0123abcd' * 8} failed",
    "/apis/admissionregistration/v1/validatingadmissionpolicybindings ValidatingAdmissionPolicyBindingListerV1",
    'Put "https://192.0.2.1:6443/apis/coordination.k8s.io/v1/leases/w1?timeout=10s": context deadline exceeded',
]


@pytest.mark.parametrize(("text", "secret"), SHAPED)
def test_a_secret_is_recognized_by_its_shape(text: str, secret: str) -> None:
    assert secret in text
    assert secret not in hide_shapes(text, keep_ids=True)
    assert secret not in shortened(text)


def test_a_report_also_hides_what_could_be_a_certificate_key() -> None:
    assert shortened(f"bad key {'5a' * 32}") == "bad key (secret)"


@pytest.mark.parametrize("text", USEFUL)
def test_useful_text_stays(text: str) -> None:
    assert hide_shapes(text, keep_ids=True) == text


class LoggingHost(Host):
    """Its kubelet has logged `entries`, and containerd hangs."""

    def __init__(self, root: Path, files: dict[str, str], entries: list[str]) -> None:
        super().__init__(str(root))
        self.entries = entries
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_bytes(gzip.compress(text.encode()) if name.endswith(".gz") else text.encode())

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        if argv[0] == "ctr":
            return Result(124, "", f"timed out after {timeout} s")
        entries = reversed(self.entries) if argv[-1] == "kubelet" else ()
        return Result(0, "".join(f"{STAMP} " + entry.replace("\n", "\n    ") + "\n" for entry in entries), "")


def records(*lines: str, stamp: str = STAMP) -> str:
    return "".join(f"{stamp} stderr F {part}\n" for line in lines for part in line.split("\n"))


def unpacked(path: Path, files: dict[str, str]) -> dict[str, str]:
    write_archive(str(path), "bundle", files)
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    with tarfile.open(path) as archive:
        streams = {entry.name.removeprefix("bundle/"): archive.extractfile(entry) for entry in archive}
        return {name: stream.read().decode() for name, stream in streams.items() if stream}


def test_no_planted_secret_reaches_the_archive(tmp_path: Path) -> None:
    """Every planted value contains `planted`. The logs repeat them without any name that would give them away."""
    bare = "saw planted-registry planted/proxy planted-backup planted-api-secret planted-inventory planted-vrrp"
    private = {
        "etc/containerd/certs.d/r.example.com/hosts.toml": f'Authorization = ["Basic {b64("bob:planted-registry")}"]',
        "etc/default/quorum-kubeadm-proxy": "HTTPS_PROXY=http://bob:planted%2Fproxy@proxy.example.com",
        "etc/quorum-kubeadm/etcd-backup.json": '{"secret_key": "planted-backup"}',
        "etc/kubernetes/admin.conf": "server: planted-kubeconfig",
        "etc/kubernetes/pki/ca.key": "planted-key",
        "etc/kubernetes/encryption/config.yaml": "planted-encryption",
        "etc/kubernetes/manifests/custom.yaml": "planted-manifest",
        "etc/cni/net.d/calico-kubeconfig": "planted-calico",
        "var/log/kubernetes/audit/audit.log": "planted-audit",
        "var/log/pods/shop_web_1/web/0.log": records("planted-application"),
    }
    collected = {
        "etc/keepalived/keepalived.conf": "  auth_pass planted-vrrp\n",
        "etc/kubernetes/manifests/etcd.yaml": "    env:\n    - name: X\n      value: planted-env\n    image: etcd\n",
        f"{POD}/0.log": records("panic: freepages", bare, KEY, b64("planted-api-secret")),
        f"{POD}/0.log.1.gz": records("rotated", bare),
    }
    host = LoggingHost(tmp_path / "host", private | collected, ["first", bare, KEY, "last"])
    api = FakeApi().read_only()
    secret = {"metadata": {"name": "s"}, "data": {"x": b64("planted-api-secret"), "namespace": b64("kube-system")}}
    api.add("/api/v1/namespaces/kube-system/secrets", secret)
    event = {"lastTimestamp": STAMP, "reason": "Failed", "message": "planted-inventory planted-api-secret"}
    api.add("/api/v1/events", {"metadata": {"name": "e"}, **event})
    api.add("/api/v1/events", {"metadata": {"name": "old"}, "lastTimestamp": format_time(0), "reason": "Old"})
    flags = "  extraArgs:\n  - name: oidc-client-secret\n    value: planted-flag\n  - name: v\n    value: '4'\n"
    api.add(
        "/api/v1/namespaces/kube-system/configmaps",
        {"metadata": {"name": "kubeadm-config"}, "data": {"ClusterConfiguration": flags}},
    )
    pod = {"cells": ["etcd-cp1"], "object": {"metadata": {"namespace": "kube-system", "annotations": {"a": "planted"}}}}
    api.on("GET /api/v1/pods*", reply(200, {"columnDefinitions": [{"name": "Name"}], "rows": [pod]}))
    cluster, secrets = collect_cluster(api, SPAN, ["kube-system"])
    secrets += inventory_secrets({"kube_source_logins": {"r": {"username": "bob", "password": "planted-inventory"}}})
    parts = {"cluster": cluster, "hosts/cp1": BundlePart.unpack(collect_host(host, SPAN, ["kube-system"], MIB).pack())}
    status = STATUS | {"notes": ["planted-inventory"]}

    files = unpacked(tmp_path / "bundle.tar.gz", assemble(parts, status, secrets, "", MIB))

    for planted in ("planted", b64("planted-api-secret"), "c2hvcnQ", *KEY_LINES):
        assert not [name for name, text in files.items() if planted in text], planted
    assert "panic: freepages" in files["hosts/cp1/pods/kube-system_etcd-cp1_1/etcd/0.log"]
    assert "rotated" in files["hosts/cp1/pods/kube-system_etcd-cp1_1/etcd/0.log.1"]
    assert "image: etcd" in files["hosts/cp1/files/etc/kubernetes/manifests/etcd.yaml"]
    assert files["hosts/cp1/journal/kubelet.log"].startswith(f"{STAMP} first")
    assert [line.split()[2] for line in files["cluster/events.txt"].splitlines()] == ["Failed"]
    assert "- v: '4'" in files["cluster/configmaps/kubeadm-config.txt"]
    assert "kube-system  etcd-cp1" in files["cluster/pods.txt"]
    assert "state/containers.txt: timed out" in files["index.html"]


def test_a_log_is_limited_to_the_time_span_and_split_lines_are_joined() -> None:
    split = f"{STAMP} stdout P a\n{STAMP} stdout P b\n{STAMP} stdout F c\n"
    text = records("early", stamp=format_time(NOW - 7200)) + split + records("late", stamp=format_time(NOW + 1))
    assert lines_within(text, SPAN) == f"{STAMP} stdout F abc\n"


def test_small_files_stay_whole_and_large_ones_keep_their_newest_lines() -> None:
    files = fit({"log": "".join(f"é {number}\n" for number in range(1000)), "config": "a: b\n"}, 100)
    assert files["config"] == "a: b\n"
    assert files["log"].startswith(f"{CUT}é ")
    assert files["log"].endswith("é 999\n")
    assert len("".join(files.values()).encode()) <= 100


def test_the_archive_keeps_the_size_limit(tmp_path: Path) -> None:
    log = "".join(f"{random.Random(number).randbytes(40).hex()}\n" for number in range(5000))
    parts = {f"hosts/w{number}": BundlePart({"a.log": log, "b.log": log}) for number in range(10)}
    files = unpacked(tmp_path / "bundle.tar.gz", assemble(parts, STATUS, [], "", MIB))
    assert MIB * 0.9 < sum(map(len, files.values())) < MIB
    assert files["index.html"].count(", cut") == 20


def test_text_stays_text_and_names_stay_in_the_directory() -> None:
    markup = "<script>alert(1)</script>{{ 7 * 7 }}[[ 7 * 7 ]]"
    row = {
        "status": "fail",
        "check": markup,
        "subject": markup,
        "found": markup,
        "next_step": markup,
        "evidence": [markup],
    }
    status = STATUS | {"cluster": markup, "summary": {"API": markup}, "problems": [row], "notes": [markup]}
    files = assemble({"hosts/../..": BundlePart({f"/../{markup}": "x"}, [markup])}, status, [], markup, MIB)
    assert "<script" not in files["index.html"]
    assert files["index.html"].count("&lt;script&gt;alert(1)&lt;/script&gt;{{ 7 * 7 }}[[ 7 * 7 ]]") == 11
    assert "quorum.kubeadm 0.1.0" in files["index.html"]
    assert not [name for name in files if ".." in name.split("/") or name.startswith("/")]


def test_an_api_that_fails_is_a_gap_in_the_bundle() -> None:
    part, secrets = collect_cluster(
        FakeApi().on("GET *", reply(500, {"message": "etcd is down"})), SPAN, ["kube-system"]
    )
    assert (list(part.files), secrets) == (["readyz.txt"], [])
    (gap,) = part.gaps
    assert "etcd is down" in gap


def test_without_the_secrets_only_the_tables_are_collected() -> None:
    api = FakeApi().on("GET /readyz*", reply(200, {}))
    api.on("GET /api/v1/namespaces/kube-system/secrets*", reply(500, {"message": "cannot decrypt"}))
    api.on("GET /api/v1/pods*", reply(200, {"rows": []}))
    part, _secrets = collect_cluster(api, SPAN, ["kube-system"])
    assert "pods.txt" in part.files
    assert not [name for name in part.files if name.startswith(("events", "configmaps"))]
    assert "cannot decrypt" in part.gaps[0]


def test_the_module_reports_a_missing_kubeconfig(tmp_path: Path) -> None:
    result = run_module("support_info", {"since_seconds": 60, "kubeconfig": str(tmp_path / "none")}, check=True)
    assert result["failed"]
    assert "kubeconfig" in result["error"]["what"]


def request(directory: Path, /, **options: Any) -> dict[str, Any]:
    defaults = {"since": "2h", "end": "", "max_mib": 8, "namespaces": [], "directory": str(directory)}
    return make_request(defaults | {"cluster_name": "prod"} | options, 7, NOW)


def test_a_request_takes_ages_and_times(tmp_path: Path) -> None:
    planned = request(tmp_path, end=STAMP, namespaces="traefik,velero")
    assert (planned["since"], planned["until"], planned["part_bytes"]) == (NOW - 7200, NOW - 60, MIB)
    assert planned["namespaces"] == ["kube-flannel", "kube-system", "traefik", "velero"]


@pytest.mark.parametrize(
    ("options", "where"),
    [
        ({"since": "2"}, "support_since"),
        ({"end": "yesterday"}, "support_end"),
        ({"end": "3h"}, "support_since"),
        ({"namespaces": "../*"}, "support_namespaces"),
        ({"directory": __file__}, "support_directory"),
    ],
)
def test_a_bad_request_is_refused(tmp_path: Path, options: dict[str, str], where: str) -> None:
    with pytest.raises(InputError) as refusal:
        request(tmp_path, **options)
    assert refusal.value.where == where


def test_the_version_comes_from_a_clone_or_an_installed_collection(tmp_path: Path) -> None:
    assert collection_version()[0].isdigit()
    (tmp_path / "MANIFEST.json").write_text('{"collection_info": {"version": "9.8.7"}}')
    assert collection_version(tmp_path) == "9.8.7"

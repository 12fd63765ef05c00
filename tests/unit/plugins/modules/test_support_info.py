"""A support bundle from a host and an API on which secrets are planted: none may reach the archive."""

from __future__ import annotations

import gzip
import random
import stat
import tarfile
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.cluster_files import collect_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import CUT, BundlePart, TimeSpan, fit
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.host_files import collect_host, lines_within
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import collection_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.support.support_plan import make_request
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import (
    assemble,
    inventory_secrets,
    write_archive,
)
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.doubles.secret_samples import KEY, KEY_LINES, b64, hook_failure, probe_timeout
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


COREFILE = """\
.:53 {
    etcd example.com {
        endpoint https://192.0.2.5:2379
credentials root planted-etcd
    }
    azure group:example.org {
        secret planted-azure
    }
    route53 example.net.:Z1 { aws_access_key planted-id planted-aws }
    tsig {
        secret transfer.example. planted-tsig
    }
    forward . /etc/resolv.conf
}
"""
KUBEADM_CONFIG = """\
apiServer:
  extraArgs:
  - name: audit-log-maxage
    value: "30"
  - name: my-token-list
    value: planted-flag
      planted-folded
  - name: enable-bootstrap-token-auth
    value: "true"
  extraEnvs:
  - name: VAULT_SECRET_ID
    value: planted-vault
  - name: HSM_PIN
    value: planted-pin
  - name: HTTPS_PROXY
    value: bob:planted-proxy@proxy:3128
  - name: LICENSE
    value: planted-unremarkable
etcd:
  local:
    extraArgs:
      - name: snapshot-count
        value: "5000"
    extraEnvs:
      - name: OTHER
        value: planted-indented
"""


def config_map_in_bundle(name: str, key: str, text: str) -> str:
    api = FakeApi().read_only()
    api.add("/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": name}, "data": {key: text}})
    cluster, secrets = collect_cluster(api, SPAN, [])
    return assemble({"cluster": cluster}, STATUS, secrets, "", MIB)[f"cluster/configmaps/{name}.txt"]


def test_a_corefile_loses_only_its_secrets() -> None:
    collected = config_map_in_bundle("coredns", "Corefile", COREFILE)
    assert "planted" not in collected
    assert {line for line in COREFILE.splitlines() if "planted" not in line} < set(collected.splitlines())
    assert "secret (secret)" in collected


def test_kubeadm_config_keeps_harmless_flags_and_no_environment_values() -> None:
    collected = config_map_in_bundle("kubeadm-config", "ClusterConfiguration", KUBEADM_CONFIG)
    assert "planted" not in collected
    for kept in ('audit-log-maxage: "30"', 'token-auth: "true"', 'snapshot-count: "5000"', "name: HSM_PIN"):
        assert kept in collected


def test_commands_and_configuration_files_reach_the_bundle_without_secrets(tmp_path: Path) -> None:
    """The commands are those of a namespace whose Secrets the bundle does not know."""
    messages = [*probe_timeout("redis-cli", "-a", "planted"), *hook_failure("sh", "-c", "set -e\nstop -pplanted")]
    configuration = {
        "etc/default/kubelet": "KUBELET_EXTRA_ARGS=--v=2\nDB_PASS=planted-db\nHTTPS_PROXY=bob:planted-proxy@proxy\n",
        "etc/etcd/etcd.env": "ETCD_CLIENT_CERT_AUTH=true\nMYSQL_PWD=planted-mysql\n",
        "etc/containerd/config.toml": '[plugins.cri.registry.headers]\n  X-Tenant = ["planted"]\n[debug]\nlevel = ""\n',
        "etc/keepalived/keepalived.conf": "authentication { auth_type PASS auth_pass planted-vrrp }\npriority 100\n",
        "etc/haproxy/haproxy.cfg": "  http-check send hdr X-Api-Key planted\n  server cp1 192.0.2.1:6443 check\n",
    }
    host = LoggingHost(tmp_path, configuration, [*messages, "cannot log in with planted-db"])
    api = FakeApi().read_only()
    for number, message in enumerate(messages):
        api.add("/api/v1/events", {"metadata": {"name": f"e{number}"}, "lastTimestamp": STAMP, "message": message})
    cluster, secrets = collect_cluster(api, SPAN, [])

    files = assemble({"cluster": cluster, "hosts/w1": collect_host(host, SPAN, [], MIB)}, STATUS, secrets, "", MIB)

    assert not [line for text in files.values() for line in text.splitlines() if "planted" in line]
    for name in ("cluster/events.txt", "hosts/w1/journal/kubelet.log"):
        assert 'command timed out: "redis-cli (secret)" timed out after 1s' in files[name]
        assert "exited with 1: refused" in files[name]
    for path, text in configuration.items():
        harmless = {line for line in text.splitlines() if "planted" not in line}
        assert harmless < set(files[f"hosts/w1/files/{path}"].splitlines())


def test_a_journal_in_an_error_message_has_no_secrets(tmp_path: Path) -> None:
    journal = LoggingHost(tmp_path, {}, probe_timeout("redis-cli", "-a", "planted")).journal("kubelet", 20)
    assert "redis-cli" in journal
    assert "planted" not in journal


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
    return make_request(defaults | {"cluster_name": "prod"} | options, NOW)


def test_a_request_takes_ages_and_times(tmp_path: Path) -> None:
    planned = request(tmp_path, end=STAMP, namespaces="traefik,velero")
    assert (planned["since"], planned["until"], planned["max_bytes"]) == (NOW - 7200, NOW - 60, 8 * MIB)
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

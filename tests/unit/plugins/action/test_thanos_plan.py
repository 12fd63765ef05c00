# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Thanos: its settings are checked early, and a cluster never gets a second compactor."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import ports
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import thanos
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos_settings import (
    bucket_config,
    parse_retention,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import services
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import MONITORING_FACTS, THANOS_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.monitoring.thanos_plan import setup
from tests.consistency.repo import ROOT, load

SECRET = "do-not-print-this"
S3 = {"bucket": "metrics", "endpoint": "https://s3.example.com:9000", "access_key": "id", "secret_key": SECRET}
PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
ADDRESSES = {"a": "192.0.2.1", "b": "192.0.2.2"}
FORMER = "192.0.2.9"
Variables = dict[str, Any]


def context(hosts: dict[str, Variables]) -> StageContext:
    node = {"node": {"os": {"family": "Debian", "arch": "x86_64"}}}
    common = {"group_names": ["kube_monitor"], "kube_monitor_thanos": True, "kube_monitor_thanos_s3": S3}
    hostvars = {
        name: {**common, "ansible_host": ADDRESSES[name], MONITORING_FACTS: node, **own} for name, own in hosts.items()
    }
    return StageContext(hostvars, groups={"kube_monitor": list(hosts)})


def read(compactor: bool, *peers: str) -> Variables:
    return {THANOS_FACTS: {"compactor": compactor, "peers": list(peers)}}


@pytest.mark.parametrize(
    ("hosts", "compactors", "warning"),
    [
        pytest.param({"b": read(False), "a": read(False)}, ["a"], "", id="first run, in any order"),
        pytest.param({"a": read(False), "b": read(True)}, ["b"], "", id="a monitor is added"),
        pytest.param({"b": read(True), "a": read(True)}, ["a"], "", id="a second compactor is removed"),
        pytest.param({"b": read(False)}, ["b"], "", id="its monitor was removed"),
        pytest.param({"a": {}, "b": read(True)}, ["b"], "", id="the other monitor is down"),
        pytest.param({"a": read(False), "b": {}}, [], "b may have one", id="its monitor may be down"),
        pytest.param({"b": read(False, FORMER)}, [], FORMER, id="a removed monitor still runs"),
    ],
)
def test_at_most_one_monitor_compacts(hosts: dict[str, Variables], compactors: list[str], warning: str) -> None:
    plans = {name: setup(name, list(hosts), context(hosts)) for name, facts in hosts.items() if facts}
    assert [name for name, (found, _text) in plans.items() if "compact" in found["components"]] == compactors
    assert all(warning in text and bool(text) == bool(warning) for _found, text in plans.values())


def test_a_former_monitor_is_remembered_and_raises_an_alert() -> None:
    found, _warning = setup("b", ["b"], context({"b": read(False, FORMER)}))
    addresses = [one["address"] for one in found["endpoints"]["endpoints"]]
    assert addresses == ["127.0.0.1:10905", "127.0.0.1:10901", f"{FORMER}:10901"]
    assert "compact" in found["scraped"]


def test_a_checksum_overrides_the_upstream_list() -> None:
    url = f"{thanos.RELEASE}/thanos-{thanos.VERSION}.linux-amd64.tar.gz"
    found, _warning = setup("a", ["a"], context({"a": {**read(True), "kube_source_checksums": {url: "0" * 64}}}))
    assert (found["download"]["file"]["urls"], found["download"]["file"]["sha256"]) == ([url], "0" * 64)


def s3(**changes: Any) -> Variables:
    return {"kube_monitor_thanos_s3": {**S3, **changes}}


@pytest.mark.parametrize(
    ("variables", "words"),
    [
        (s3(bucket=""), "bucket is missing"),
        (s3(bucket="My_Bucket"), "bucket must be"),
        (s3(endpoint=f"https://id:{SECRET}@s3.example.com"), "endpoint must be"),
        (s3(endpoint=""), "set endpoint, or region"),
        (s3(access_key=""), "both access_key and secret_key"),
        (s3(secret_key=f"{SECRET}\nsecond line"), "secret_key must be"),
        (s3(secret_key=12345), "secret_key must be"),
        (s3(path="a/../b"), "path must be"),
        (s3(ca="/etc/ssl/ca.crt"), "ca must be"),
        (s3(ca=PEM, endpoint="http://s3.example.com"), "https endpoint"),
        (s3(provider="Minio"), "unknown: provider"),
        (s3(options=["a"]), "options must be a mapping"),
        (s3(options={"insecure": True}), "must not override insecure"),
        (s3(bucket="another"), "kube_monitor_thanos_s3 differs between a and b"),
        ({"kube_monitor_thanos_retention": {"raw": "1d"}}, "at least 40h"),
        ({"kube_monitor_thanos_retention": {"raw": "3d"}}, "5m is 3d, but Thanos needs at least 10d"),
        ({"kube_monitor_thanos_retention": {"raw": 30}}, "not a duration"),
        ({"kube_monitor_thanos_retention": {"2h": "1y"}}, "unknown: 2h"),
        ({"kube_monitor_retention": "2h"}, "at least 6h"),
        ({"kube_monitor_server": False}, "kube_monitor_server is false"),
        ({"kube_source": "bundle"}, "bundles do not contain Thanos"),
        ({"kube_monitor_thanos_file": "thanos"}, "relative path"),
        ({"kube_monitor_thanos_file": "/nonexistent/thanos"}, "cannot be read"),
        ({"kube_monitor_thanos_file": __file__}, "not a Linux binary for x86_64"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_bad_settings_are_refused_without_the_secret(variables: Variables, words: str) -> None:
    (finding,) = check_stages({"monitoring": ["a"]}, context({"a": variables, "b": {}}))
    assert words in finding.found
    assert SECRET not in str(finding)


def test_monitors_must_agree_on_running_thanos() -> None:
    (finding,) = check_stages({"monitoring": ["a", "b"]}, context({"a": {}, "b": {"kube_monitor_thanos": False}}))
    assert "kube_monitor_thanos differs" in finding.found


@pytest.mark.parametrize(("machine", "problems"), [(b"\x3e\x00", 0), (b"\xb7\x00", 1)])
def test_a_local_binary_must_match_the_host(tmp_path: Path, machine: bytes, problems: int) -> None:
    (tmp_path / "thanos").write_bytes(b"\x7fELF".ljust(18, b"\0") + machine)
    variables = {"kube_source": "bundle", "kube_monitor_thanos_file": str(tmp_path / "thanos")}
    assert len(check_stages({"monitoring": ["a"]}, context({"a": variables}))) == problems


def test_the_bucket_settings_become_those_of_thanos() -> None:
    options = {"http_config": {"idle_conn_timeout": "1m"}}
    found = bucket_config({**S3, "secret_key": f"{SECRET}\n", "path": "prod", "ca": PEM, "options": options})
    http = {"idle_conn_timeout": "1m", "tls_config": {"ca_file": thanos.BUCKET_CA}}
    config = {**S3, "endpoint": "s3.example.com:9000", "insecure": False, "http_config": http}
    assert found == {"type": "S3", "config": config, "prefix": "prod"}
    amazon = bucket_config({"bucket": "metrics", "region": "eu-west-1"})["config"]
    assert amazon["endpoint"] == "s3.eu-west-1.amazonaws.com"


def test_a_resolution_inherits_the_retention_of_the_finer_one() -> None:
    assert parse_retention({"raw": "30d", "1h": "0d"}) == {"raw": "30d", "5m": "30d", "1h": "0d"}


def test_the_sidecar_port_is_needed_only_with_thanos() -> None:
    def is_needed(values: Variables) -> bool:
        around = ports.Surroundings({ports.MONITORS: list(ADDRESSES.values())}, parse_settings(values).features)
        return any(need.ports[0] == thanos.SIDECAR_PORT for need in ports.needs(ADDRESSES["a"], around))

    assert (is_needed({}), is_needed({"kube_monitor_thanos": True})) == (False, True)


def test_the_role_and_reset_know_the_same_files() -> None:
    role = load(ROOT / "roles/kube_monitor/vars/main.yml")
    paths = [role[f"__kube_monitor_thanos_{name}"] for name in ("directory", "programs", "bucket_file")]
    assert paths == [thanos.DIRECTORY, thanos.PROGRAMS, thanos.BUCKET_FILE]
    monitor = services.MONITOR
    removed = (*monitor.files, *monitor.trees, *(f"{services.UNIT_DIR}/{name}" for name in monitor.unit_names))
    assert all(path.startswith(removed) for path in (*paths, *role["__kube_monitor_thanos_removal"]["absent"]))

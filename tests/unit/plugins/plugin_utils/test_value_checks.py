# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No input is silently dropped or written as Python text. The values are read from real inventory files."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.kubeadm.plugins.filter.monitoring import alertmanager_config
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages

ROLES = role_arguments.ROLES


class Rendered(dict[str, Any]):
    """Renders a value when it is read, as hostvars does."""

    def __getitem__(self, name: str) -> Any:
        return Templar(variables=dict(self)).template(super().__getitem__(name))


def from_yaml(folder: Path, text: str) -> Rendered:
    (folder / "all.yml").write_text(text)
    return Rendered(DataLoader().load_from_file(str(folder / "all.yml"), cache="none", trusted_as_template=True))


def test_numbers_and_unsafe_templates_reach_alertmanager(tmp_path: Path) -> None:
    text = """kube_monitor_receivers:
      page: {telegram_configs: [{chat_id: -1001234567, bot_token: abc, message: !unsafe "{{ .Status }}"}]}
      ticket: {webhook_configs: [{url: "https://a", max_alerts: 5, send_resolved: false, x: 0.5}]}"""
    variables = from_yaml(tmp_path, text)
    assert role_arguments.read(variables)[1] == {}
    _dashboard, page, ticket = yaml.safe_load(alertmanager_config(variables["kube_monitor_receivers"]))["receivers"]
    assert page["telegram_configs"] == [{"chat_id": -1001234567, "bot_token": "abc", "message": "{{ .Status }}"}]
    assert ticket["webhook_configs"] == [{"url": "https://a", "max_alerts": 5, "send_resolved": False, "x": 0.5}]


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (
            "kube_monitor_receivers: {critical: {webhook_configs: [{url: s3cret}]}}",
            "No alert has the severity critical",
        ),
        ("kube_monitor_receivers: {Page: {webhook_configs: [{url: s3cret}]}}", "Use the keys page, ticket, none"),
        ("kube_monitor_receivers: {page: {url: s3cret}}", "page is not an Alertmanager receiver"),
        ("kube_monitor_receivers: {page: {slack_configs: [{title: 's3cret {{ .Status }}'}]}}", "!unsafe"),
        ("kube_control_plane_eviction_guard_seconds: 0", "at least 60"),
        ("kube_monitor_retention: 30", "not a Prometheus duration"),
        ("kube_monitor_retention: 30 days", "not a Prometheus duration"),
        ("kube_source_logins: {a.example.com: {user: u, password: s3cret}}", "exactly the keys"),
        ("kube_source_logins: {a.example.com: {username: u, password: }}", "not a string"),
        ("kube_source_logins: {'https://a.example.com': {username: u, password: s3cret}}", "without https://"),
        ("containerd_registry_mirrors: {docker.io: {mirrors: []}}", "unknown key mirrors"),
        ("containerd_runtimes: {nvidia: {options: [a]}}", "must be a mapping"),
        ("containerd_sandbox_image: [a, b]", "it is a list, not a string"),
        ("containerd_limit_nofile: true", "a boolean, not a number"),
        ("kube_cni_flannel_image: {repository: a}", "it is a mapping, not a string"),
        ("etcd_backup_directory: no", "it is a boolean, not a string"),
        ("etcd_cert_sans: [a, [b, c]]", "entry 2 is a list"),
        ("kube_source_no_proxy:\n  - fd00::\n", "entry 1 is a mapping"),
        ("etcd_extra_env: {ETCD_CIPHER_SUITES: [a, b]}", "ETCD_CIPHER_SUITES is not a string"),
        ("kube_control_plane_etcd_external: {endpoints: [a], ca_file: /a}", "unknown key ca_file"),
    ],
)
def test_a_value_that_would_be_dropped_or_misread_is_refused(tmp_path: Path, text: str, words: str) -> None:
    ((name, error),) = role_arguments.read(from_yaml(tmp_path, text))[1].items()
    assert text.startswith(name)
    assert words in error
    assert "s3cret" not in error


@pytest.mark.parametrize(
    ("line", "refused"),
    [
        ("etcd_backup_directory=/srv/backups  # on NFS/CIFS", True),
        ("etcd_backup_directory=/srv/backups #nfs", True),
        ("kube_monitor_retention=30d ; a month", True),
        ("etcd_cert_sans=a.example.com,b.example.com # both names", True),
        ("kube_source_proxy=http://u:s3cret@proxy:3128 # ours", True),
        ("etcd_backup_keep=7  # a week", False),
        ("kube_monitor_retention='1y26w'  # quoted", False),
        ("kube_kubeconfig=/srv/Project #2/config", False),
    ],
)
def test_a_comment_in_an_ini_value(tmp_path: Path, line: str, refused: bool) -> None:
    (tmp_path / "hosts.ini").write_text(f"cp1\n[all:vars]\n{line}\n")
    variables = InventoryManager(DataLoader(), [str(tmp_path / "hosts.ini")]).groups["all"].get_vars()
    values, errors = role_arguments.read(variables)
    assert len(values) == 1
    assert ["ends with a comment" in error and "s3cret" not in error for error in errors.values()] == [True][:refused]


@pytest.mark.parametrize(
    ("text", "off", "warning"),
    [
        ("etcd_backup_directory: /homes/backups", [], ""),
        ("etcd_backup_directory: /home/backups", ["ProtectHome"], ""),
        ("etcd_backup_pki_paths: [/etc/kubernetes/pki, /home/keys]", ["ProtectHome"], ""),
        ("etcd_backup_destinations: [{name: a, type: directory, path: /var/tmp/a}]", ["PrivateTmp"], "cleans up"),
        ("etcd_backup_destinations: [{name: a, type: directory, path: /mnt, host: nas}]", [], "has host, which"),
    ],
)
def test_the_backup_service_can_reach_its_paths(tmp_path: Path, text: str, off: list[str], warning: str) -> None:
    given = from_yaml(tmp_path, text)
    findings = check_stages({"backups": ["cp1"]}, StageContext({"cp1": given}))
    assert [(one.level, warning in one.found) for one in findings] == [("warning", True)][: bool(warning)]
    role = ROLES / "etcd_backup"
    files = [(role / part / "main.yml").read_text().removeprefix("---") for part in ("defaults", "vars")]
    lines = [line for line in (role / "templates" / "etcd-backup.service.j2").read_text().splitlines() if "{{" in line]
    # These tests run outside the collection loader, and every value here is a list already.
    source = "\n".join([*files, yaml.safe_dump({"unit": lines}, width=999)]).replace("quorum.kubeadm.as_list", "list")
    unit = Rendered(from_yaml(tmp_path, source) | given)["unit"]
    assert [line.partition("=")[0] for line in unit if line.endswith("=false")] == off


def monitor(version: str, *, tls: bool) -> dict[str, Any]:
    node = {"os": {"id": "ubuntu", "version": version, "family": "Debian", "name": f"Ubuntu {version}"}}
    return {"group_names": ["kube_monitor"], "kube_monitor_gossip_tls": tls, "__kube_preflight_node": {"node": node}}


@pytest.mark.parametrize(
    ("second", "words"),
    [
        (monitor("24.04", tls=True), ""),
        (monitor("24.04", tls=False), "is false on lb2"),
        (monitor("22.04", tls=True), "Ubuntu 22.04"),
    ],
)
def test_gossip_tls_must_be_possible_on_both_monitors(second: dict[str, Any], words: str) -> None:
    context = StageContext({"lb1": monitor("24.04", tls=True), "lb2": second}, {"kube_monitor": ["lb1", "lb2"]})
    findings = check_stages({"monitoring": ["lb1", "lb2"]}, context)
    assert [words in one.found for one in findings] == [True][: bool(words)]


@pytest.mark.parametrize("text", ["kube_proxy: true", "kube_proxy: false"])
def test_kube_proxy_is_a_boolean(tmp_path: Path, text: str) -> None:
    assert role_arguments.read(from_yaml(tmp_path, text))[1] == {}

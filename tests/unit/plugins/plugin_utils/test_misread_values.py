# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A value that YAML or INI converts keeps its meaning or is refused. The values are read from real inventory files."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.template import trust_as_template

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_plan import SPEC, parse_specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.converted_scalars import find_converted_scalars
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.misread_values import check_misread_values
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments

SECRETS = [("default", VaultSecret(b"test"))]


def check(folder: Path, text: str = "", *, hosts: str = "cp1", name: str = "hosts.ini", playbook: str = "site") -> Any:
    """Return the warnings for an inventory whose group_vars/all.yml is `text`."""
    (folder / "group_vars").mkdir(exist_ok=True)
    (folder / "group_vars" / "all.yml").write_text(text)
    (folder / name).write_text(hosts)
    loader, sources = DataLoader(), [str(folder / name)]
    loader.set_vault_secrets(SECRETS)
    inventory = InventoryManager(loader, sources)
    own = inventory.groups["all"].get_vars() | (loader.load_from_file(str(folder / "group_vars" / "all.yml")) or {})
    variables = {"hostvars": {"cp1": own | inventory.hosts["cp1"].vars}, "ansible_play_hosts_all": ["cp1"]}
    return check_misread_values(playbook, find_converted_scalars(sources, (), (), loader), variables)


def refusal(folder: Path, text: str = "", **inventory: str) -> str:
    with pytest.raises(InputError) as caught:
        check(folder, text, **inventory)
    return str(caught.value)


@pytest.mark.parametrize(
    ("text", "correction"),
    [
        ("kube_version: 1.30", "all three numbers, like 1.30.0"),
        ("kube_cluster_name: 007", '"007"'),
        ("kube_node_ip: 2001:1:0:0:0:0:0:1", '"2001:1:0:0:0:0:0:1"'),
        ("etcd_defrag_schedule: 12:30", '"12:30"'),
        ("etcd_defrag_schedule: 2027-01-01T03:00:00Z", '"2027-01-01T03:00:00Z"'),
        ("etcd_backup_keep: 010", "write 10 instead of 010"),
        ("drain_seconds: 5:00", "a plain number"),
        ("etcd_cert_sans: [a, 1.10]", '"1.10"'),
        ("kube_node_labels: {gpu: yes}", '"yes"'),
        ("kube_node_labels: {on: a}", '"on"'),
        ("kube_node_taints: [{key: a, value: off, effect: NoSchedule}]", '"off"'),
        ("kube_control_plane_api_server_args: {emulated-version: 1.30}", '"1.30"'),
        ("kube_control_plane_api_server_args: {audit-log-maxage: 030}", '"030"'),
        ("kube_control_plane_api_server_args: {oidc-required-claim: {admin: yes}}", '"yes"'),
        ("kube_cni_cilium_values: {image: {tag: 1.20}}", '"1.20"'),
        ("base: &base {tag: 1.20}\nkube_cni_cilium_values: {image: {<<: *base}}", '"1.20"'),
        ("tags: {pause: 3.10}\ncontainerd_sandbox_image: 'pause:{{ tags.pause }}'", "all.yml:1 in quotes"),
    ],
)
def test_a_changed_value_is_refused_with_its_correction(tmp_path: Path, text: str, correction: str) -> None:
    message = refusal(tmp_path, text, playbook="upgrade")
    assert "all.yml:1" in message
    assert correction in message.partition("Next:")[2]


@pytest.mark.parametrize(
    "text",
    [
        "kube_source_logins: {a.example.com: {username: u, password: 0123456}}",
        "kube_source_logins: {a.example.com: {username: u, password: '{{ vault_pw }}'}}\nvault_pw: 0123456",
        "etcd_backup_destinations: [{name: a, type: s3, secret_key: 0123456}]",
        "kube_host_files: [{path: /a, content: 0123456}]",
        "etcd_extra_env: {ETCD_X: 0123456}",
        "kube_source_files: 'https://u:{{ pw }}@a.example.com'\npw: 0123456",
        "kube_monitor_receivers: {page: {email_configs: [{auth_password: 123456.0_0}]}}",
        "kube_addons: [{name: a, settings: {pin: 0123456}}]",
    ],
)
@pytest.mark.parametrize("is_encrypted", [False, True])
def test_a_changed_secret_is_refused_but_not_shown(tmp_path: Path, text: str, is_encrypted: bool) -> None:
    message = refusal(tmp_path, VaultLib(SECRETS).encrypt(text).decode() if is_encrypted else text)
    assert "in quotes" in message.partition("Next:")[2]
    assert "123456" not in message
    assert str(0o123456) not in message


def test_values_with_a_clear_meaning_are_accepted(tmp_path: Path) -> None:
    text = """
    etcd_backup_enabled: yes
    kube_proxy: no
    kube_vip: no
    kube_host_swap: off
    etcd_quota_mib: 8_192
    etcd_backup_keep: 07
    etcd_compaction_retention: 10_000
    kube_lb_advert_seconds: 0.50
    kube_cluster_name: 2027
    kube_node_labels: {rack: "010", gpu: 'yes'}
    kube_source_logins: {a.example.com: {username: u, password: 123456}}
    kube_host_sysctls: {vm.max_map_count: 262_144, kernel.sysrq: 0x10, a.b: 010}
    kube_host_files: [{path: /a, content: 1.5}, {path: /b, content: 2027-01-01}]
    kube_control_plane_api_server_args: {profiling: no, goaway-chance: 0.010}
    kube_cni_cilium_values: {volume: {defaultMode: 0400}, automountServiceAccountToken: yes, a: ~}
    etcd_backup_destinations: [{name: a, type: directory, path: /a, mounted: yes}]
    containerd_default_runtime: "{{ 'a' if switch else 'b' }}"
    etcd_backup_peers: "{{ switch }}"
    switch: on
    loop: "{{ loop }}"
    etcd_ca_host: "{{ loop }}"
    of_another_role: {version: 1.30, kube_dns_domain: 010}
    """
    assert check(tmp_path, text) == []


def test_an_overridden_value_does_not_count(tmp_path: Path) -> None:
    assert check(tmp_path, "etcd_backup_keep: 010", hosts="cp1 etcd_backup_keep=3") == []


@pytest.mark.parametrize(
    ("name", "hosts", "words"),
    [
        ("hosts", "cp1\n[all:vars]\nkube_cluster_name = 1e3", 'hosts:3). Next: Correct the spelling: write "1e3"'),
        ("hosts.ini", 'cp1 kube_cluster_name="1.10" # note', "write \"'1.10'\""),
        ("hosts.ini", "cp1\n[all:vars]\netcd_cert_sans=1.5,1.10", 'write "1.10"'),
        ("hosts.ini", 'cp1\n[all:vars]\nkube_cni_cilium_values={"a": true, "tag": 1.20}', 'write "1.20"'),
        ("hosts.yml", "all:\n  hosts:\n    cp1:\n      kube_lb_priority: 050", "which is read as 40"),
    ],
)
def test_inventory_files(tmp_path: Path, name: str, hosts: str, words: str) -> None:
    assert words in refusal(tmp_path, hosts=hosts, name=name)


def test_extra_variables_and_playbooks(tmp_path: Path) -> None:
    (tmp_path / "extra.yml").write_text("a: 010")
    (tmp_path / "play.yml").write_text("- {import_playbook: x, vars: {b: 1.10}}")
    extra = [f"@{tmp_path}/extra.yml", "{c: 1:30}", "d='[1e3]' e=text", "@/missing"]
    found = find_converted_scalars(["cp1,"], [str(tmp_path / "play.yml")], extra, DataLoader())
    assert {scalar.text: scalar.value for scalar in found} == {"1.10": 1.1, "010": 8, "1:30": 90, "1e3": 1000.0}


def test_an_emergency_playbook_refuses_only_its_own_options(tmp_path: Path) -> None:
    (warning,) = check(tmp_path, "etcd_backup_keep: 010", playbook="restore_etcd")
    assert "site will refuse" in warning
    assert "write 600" in refusal(tmp_path, "reboot_timeout: 0600", playbook="reboot")


def preflight(text: str) -> str:
    return " ".join(role_arguments.read(yaml.safe_load(text))[1].values())


def written_mode(mode: Any) -> int:
    """The mode after the module's argument validation and its parser."""
    files = [{"path": "/a", "content": "x", "mode": mode}]
    return int(parse_specs(ArgumentSpecValidator(SPEC).validate({"files": files}).validated_parameters)[1][0].mode)


@pytest.mark.parametrize(
    ("written", "corrected"),
    [
        *((mode, f'Write mode: "{mode:0>4}"') for mode in ("0400", "0600", "0640", "0644", "0755", "644", "600", "0")),
        ("400", 'Write mode: "0400" or mode: "0620", whichever has the digits that you wrote'),
        ("0o400", 'Write mode: "0400"'),
        *((mode, 'Use a mode such as "0644"') for mode in ("u=rw", "no", "6.44", "[4]", "-1", "99999")),
    ],
)
def test_a_mode_that_is_not_an_octal_string_is_refused(written: str, corrected: str) -> None:
    for name in ("kube_host_files", "kube_control_plane_host_files"):
        assert preflight(f"{name}: [{{path: /a, content: x, mode: {written}}}]").endswith(corrected)
    with pytest.raises(InputError) as caught:
        written_mode(yaml.safe_load(written))
    assert caught.value.next_step == corrected


@pytest.mark.parametrize(("written", "mode"), [('"0400"', 0o400), ("'640'", 0o640), ("~", 0o644), ("''", 0o644)])
def test_a_quoted_mode_is_written(written: str, mode: int) -> None:
    assert preflight(f"kube_host_files: [{{path: /a, content: x, mode: {written}}}]") == ""
    assert written_mode(yaml.safe_load(written)) == mode


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("kube_host_files: [{path: /a, content: {a: s3cret}}]", "to_json"),
        ("kube_host_files: [{path: /a, content: false}]", "not a string"),
        ("kube_host_files: [{path: /a, content: }]", 'content: ""'),
        ("etcd_backup_destinations: [{name: a, type: s3, secret_key: [s3cret]}]", "secret_key of entry 1"),
    ],
)
def test_a_nested_value_is_not_written_in_pythons_notation(text: str, words: str) -> None:
    assert words in preflight(text)
    assert "s3cret" not in preflight(text)


@pytest.mark.parametrize("argument", ["{kube_version: 1.30}", "kube_version=1.30", "@{folder}/extra.yml"])
def test_extra_variables_are_read_as_ansible_passes_them(tmp_path: Path, argument: str) -> None:
    (tmp_path / "extra.yml").write_text("kube_version: 1.30\n")
    given = trust_as_template(argument.replace("{folder}", str(tmp_path)))
    (scalar,) = find_converted_scalars((), (), [given], DataLoader())
    assert (scalar.path, scalar.text, scalar.value) == (("kube_version",), "1.30", 1.3)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An IPv6 cluster gets the same files as an IPv4 cluster, apart from the addresses and a few extra lines."""

from __future__ import annotations

import importlib
import json
import re
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import jinja2.meta
import jinja2.nativetypes
import yaml
from ansible.plugins.filter.core import FilterModule as AnsibleFilters
from ansible.plugins.filter.urlsplit import split_url

from tests.consistency.rules import rule

ROOT = Path(__file__).resolve().parents[2]
COLLECTION = "ansible_collections.quorum.kubeadm.plugins.filter"
IPV4 = {
    "vip": "192.0.2.100",
    "node": "192.0.2.21",
    "other": "192.0.2.22",
    "monitor": "192.0.2.91",
    "pods": "10.244.0.0/16",
    "services": "10.96.0.0/12",
}
IPV6 = {
    "vip": "fd00::64",
    "node": "fd00::21",
    "other": "fd00::22",
    "monitor": "fd00::91",
    "pods": "fd00:10:244::/56",
    "services": "fd00:10:96::/112",
}
BOTH = {**IPV4, **{name: f"{IPV4[name]},{IPV6[name]}" for name in ("node", "pods", "services")}}
TEMPLATES = (
    "kube_lb/haproxy.cfg",
    "kube_lb/keepalived.conf",
    "kube_cni/flannel.yaml",
    "kube_monitor/node-exporter.service",
    "kube_monitor/alertmanager.service",
)
# Role variables that end up as files or parts of files.
VARIABLES = (
    "etcd/__etcd_peer_url",
    "etcd/__etcd_environment | quorum.kubeadm.etcd_environment",
    "etcd/__etcd_documents",
    "kube_control_plane/__kube_control_plane_init_documents",
    "kube_worker/__kube_worker_node",
    "kube_worker/kube_worker_endpoint",
    "kube_certificates/__kube_certificates_renewal",
    "kube_monitor/__kube_monitor_relays",
    "kube_monitor/__kube_monitor_host_metrics",
    "kube_host/__kube_host_all_sysctls",
    "containerd/__containerd_proxy.option.direct",
)


@cache
def environment() -> jinja2.Environment:
    made = jinja2.nativetypes.NativeEnvironment(trim_blocks=True, undefined=jinja2.StrictUndefined)
    # Ansible's `default` recognizes only the undefined values of its own templating.
    made.filters |= {**AnsibleFilters().filters(), "default": made.filters["default"], "urlsplit": split_url}
    for path in (ROOT / "plugins" / "filter").glob("*.py"):
        found = importlib.import_module(f"{COLLECTION}.{path.stem}").FilterModule().filters()
        made.filters |= {f"quorum.kubeadm.{name}": call for name, call in found.items()}
    return made


@cache
def role_variables(role: str) -> dict[str, Any]:
    paths = [ROOT / "roles" / name / place / "main.yml" for name in ("kube", role) for place in ("defaults", "vars")]
    found: dict[str, Any] = {}
    for path in filter(Path.exists, paths):
        found |= yaml.safe_load(path.read_text()) or {}
    return found


def given(addresses: dict[str, str]) -> dict[str, Any]:
    """The variables that the inventory and the plays pass to all roles."""
    return {
        "kube_vip": addresses["vip"],
        "kube_node_ip": addresses["node"],
        "kube_pod_cidr": addresses["pods"],
        "kube_service_cidr": addresses["services"],
        "inventory_hostname": "cp1",
        "kube_api_endpoint": "",
        "kube_source_proxy": "http://proxy.example.com:3128",
        "containerd_registry_mirrors": {},
        "kube_lb_interface": "eth0",
        "kube_lb_backends": {"cp1": addresses["node"].partition(",")[0], "cp2": addresses["other"]},
        "kube_lb_peers": [addresses["other"]],
        "__kube_lb_os": {"kube_lb_check_script": "/etc/keepalived/check-haproxy"},
        "kube_monitor_peers": [addresses["other"]],
        "kube_monitor_readers": [addresses["monitor"]],
        "kube_monitor_host_roles": ["control_plane", "etcd", "load_balancer"],
        "kube_certificates_host_roles": ["control_plane", "etcd"],
        "kube_certificates_renewal_endpoints": [],
        "kube_certificates_renewal_balanced": True,
        "lookup": lambda _name, *_words, default=None: default,
    }


class Values:
    """Variables whose templates are rendered lazily, as in Ansible."""

    def __init__(self, role: str, addresses: dict[str, str]) -> None:
        self._raw = {**role_variables(role), **given(addresses)}
        self._known: dict[str, Any] = {}

    def render(self, text: str) -> Any:
        names = jinja2.meta.find_undeclared_variables(environment().parse(text))
        return environment().from_string(text).render({name: self[name] for name in names if name in self._raw})

    def __getitem__(self, name: str) -> Any:
        if name not in self._known:
            self._known[name] = self._rendered(self._raw[name])
        return self._known[name]

    def _rendered(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self._rendered(one) for key, one in value.items()}
        if isinstance(value, list):
            return [self._rendered(one) for one in value]
        return self.render(value) if isinstance(value, str) and "{{" in value else value


def file_lines(what: str, addresses: dict[str, str]) -> list[str]:
    """The lines of a rendered template or of a variable's value."""
    role, _slash, name = what.partition("/")
    if what in TEMPLATES:
        text = (ROOT / "roles" / role / "templates" / f"{name}.j2").read_text()
        # Without the trailing comment, a file containing only a number or a list would be converted to that type.
        return str(Values(role, addresses).render(f"{text}\n#")).splitlines()
    found = Values(role, addresses).render(f"{{{{ {name} }}}}")
    return (found if isinstance(found, str) else json.dumps(found, indent=1, sort_keys=True)).splitlines()


def as_ipv4(line: str) -> str:
    """The line with its IPv6 addresses replaced by the IPv4 equivalents."""
    for name, address in sorted(IPV6.items(), key=lambda item: -len(item[1])):
        line = line.replace(f"[{address}]", IPV4[name]).replace(address, IPV4[name])
    return line


def differences(what: str, addresses: dict[str, str], translate: Callable[[str], str] = str) -> set[str]:
    """Lines that only the other cluster has."""
    return {line.strip(" ,") for line in map(translate, file_lines(what, addresses))} - {
        line.strip(" ,") for line in file_lines(what, IPV4)
    }


OWN_LINES = {
    "kube_lb/haproxy.cfg": {"bind [::]:6443 v4v6"},
    "kube_lb/keepalived.conf": {"192.0.2.100/128"},
    "kube_cni/flannel.yaml": {
        '{"EnableIPv4": false, "EnableIPv6": true, "IPv6Network": "10.244.0.0/16", "EnableNFTables": false, '
        '"Backend": {"Type": "vxlan"}}'
    },
    "kube_control_plane/__kube_control_plane_init_documents": {
        # The tenth address of the Service CIDR.
        '"fd00:10:96::a"',
        # kubeadm would default to [::1], where neither the relay nor the checks look for the metrics.
        '"name": "listen-metrics-urls"',
        '"value": "http://127.0.0.1:2381"',
    },
    "kube_host/__kube_host_all_sysctls": {'"net.ipv6.conf.all.forwarding": "1"'},
}


@rule([*TEMPLATES, *VARIABLES])
def test_ipv6_has_the_files_of_ipv4_with_other_addresses(what: str) -> None:
    assert differences(what, IPV6, as_ipv4) == OWN_LINES.get(what, set())


@rule([*TEMPLATES, *VARIABLES])
def test_no_ipv6_address_stands_before_a_port_without_brackets(what: str) -> None:
    for line in file_lines(what, IPV6):
        for name in ("vip", "node", "other", "monitor"):
            assert not re.search(rf"(?<!\[){re.escape(IPV6[name])}:\d", line), line


def test_with_both_families_only_nodes_and_networks_have_two() -> None:
    found = {what: differences(what, BOTH) for what in (*TEMPLATES, *VARIABLES)}
    assert found["kube_lb/haproxy.cfg"] == found["kube_lb/keepalived.conf"] == set()
    assert '"value": "192.0.2.21,fd00::21"' in found["kube_control_plane/__kube_control_plane_init_documents"]
    documents = Values("kube_control_plane", BOTH)["__kube_control_plane_init_documents"]
    assert documents[0]["localAPIEndpoint"]["advertiseAddress"] == "192.0.2.21"
    assert documents[1]["networking"]["podSubnet"] == "10.244.0.0/16,fd00:10:244::/56"
    assert documents[2]["clusterDNS"] == ["10.96.0.10"]
    assert not [what for what in VARIABLES if what.startswith(("etcd/", "kube_monitor/", "kube_cert")) and found[what]]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce what was read about another tool's etcd to a host's findings and variables. Pure."""

from __future__ import annotations

import copy
import json
import math
import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any
from urllib.parse import urlsplit

from ..cluster.running_settings import ETCD
from ..cluster.setting_documents import API
from ..common.addresses import LOOPBACKS, is_address
from ..common.secret_flags import shown_value
from ..etcd.cluster_status import client_url, peer_url
from ..etcd.environment import DATA_DIR, NOT_SUPPORTED, etcd_inputs, problems
from ..etcd.stacked_flags import DEFAULTS, OWNED, TUNING, environment_name, is_managed_flag, tuning_inputs
from ..host.manifest_flags import flag, with_flag, with_lines_after, without_flags
from ..kubeadm.mounted_files import ETCD_CERTIFICATE_VOLUME
from .etcd_files import CA, CA_KEY, CLIENT_FLAGS, POD, UNCHANGED
from .stored import cluster_document
from .survey import MIGRATE, Survey, non_empty

Document = dict[str, Any]
METRICS = "listen-metrics-urls"
ONE_AT_A_TIME = "on one member at a time, and wait until it is healthy again"
# The new certificates have other names, and are used for both directions.
CERTIFICATE_RULES = re.compile(r"(?:peer|client)-cert-allowed-.*|(?:peer-)?client-(?:cert|key)-file")
# The collection sets these under the name that the etcd version needs, and etcd refuses both names at once.
CORRUPT_CHECK, PROGRESS = "experimental-initial-corrupt-check", "experimental-watch-progress-notify-interval"
# Later versions of etcd lack these flags. The survey refuses a member that serves the v2 API.
GONE = ("proxy", "enable-v2")


@dataclass
class MemberSurvey:
    """The plan uses it only if the member belongs to this cluster's etcd."""

    kind: str = ""
    phase: str = UNCHANGED
    is_managed: bool = False
    peer_url: str = ""
    address: str = ""
    version: str = ""
    ca: str = ""
    has_ca_key: bool = False
    has_record: bool = False
    refusals: list[list[str]] = field(default_factory=list)
    differences: list[str] = field(default_factory=list)
    irreversible: list[str] = field(default_factory=list)


def carried_flags(member: Mapping[str, Any], *, is_stacked: bool) -> dict[str, str]:
    """The settings beyond the member's identity, addresses and certificates."""
    flags = {
        name: value
        for name, value in member["settings"].items()
        if name == METRICS or not (is_managed_flag(name) or environment_name(name) in NOT_SUPPORTED)
    }
    is_renamed = not member["version"].startswith("3.5.")
    if is_renamed or is_stacked:
        flags.pop(CORRUPT_CHECK, None)
        if flags.get(PROGRESS) == "5s":
            del flags[PROGRESS]
    if is_renamed and PROGRESS in flags:
        flags[PROGRESS.removeprefix("experimental-")] = flags.pop(PROGRESS)
    # A limit such as 8000000000 bytes is rounded up to its variable's unit.
    for name, (_variable_name, unit) in TUNING.items():
        if unit and flags.get(name, "").isdigit():
            flags[name] = str(math.ceil(int(flags[name]) / unit) * unit)
    # As flags, spelled-out defaults would outlive their support or hide a variable.
    return {name: value for name, value in flags.items() if name not in GONE and value != DEFAULTS.get(name)}


def _refusals(member: Mapping[str, Any], installed_ca: str) -> Iterator[list[str]]:
    settings = member["settings"]
    if not all(member["cas"]):
        step = "Enable TLS with client certificates for clients and peers first, as etcd's security guide describes"
        yield ["etcd does not use mutual TLS with a CA for both its clients and its peers", step]
    elif len(set(member["cas"])) > 1:
        yield ["etcd has separate CAs for clients and peers, but the playbooks use one", MIGRATE]
    elif installed_ca not in ("", member["cas"][0]):
        yield [f"{CA} is not the CA of the running etcd", "If nothing uses that directory, move it away"]
    if posixpath.normpath(settings.get("data-dir", "")) != DATA_DIR:
        step = f"Stop etcd, move the data there, and change the setting. Do that {ONE_AT_A_TIME}"
        yield [f"etcd's data is in {settings.get('data-dir') or 'its working directory'}, not in {DATA_DIR}", step]
    if member["is_other_user"]:
        yield ["etcd runs as neither root nor etcd", f"Change the unit's User and the data's owner {ONE_AT_A_TIME}"]
    for name in member["other_pods"]:
        found = f"the kubelet also runs {name}, but an etcd machine has no kubelet after the conversion"
        yield [found, "Run it as a systemd service, or on another machine"]


def _flag_refusals(settings: Mapping[str, str]) -> Iterator[list[str]]:
    for name, value in sorted(settings.items()):
        is_default = name == "enable-grpc-gateway" or value.lower() == "false"
        if environment_name(name) in NOT_SUPPORTED and not is_default:
            yield [f"etcd has --{name}, but {NOT_SUPPORTED[environment_name(name)]}", MIGRATE]
        elif CERTIFICATE_RULES.fullmatch(name):
            yield [f"etcd has --{name}, which would reject or replace kubeadm's certificates", MIGRATE]
        elif name == "enable-v2" and not is_default:
            yield ["etcd serves the v2 API, which later versions lack", "Move its clients to v3, and disable it"]
        elif name not in OWNED and not name.startswith("initial-") and shown_value(name, value) != value:
            yield [f"etcd's --{name} may be secret, so adopt does not copy it", MIGRATE]


def _machine_variables(member: Mapping[str, Any], address: str) -> Document:
    flags = carried_flags(member, is_stacked=False)
    variables: Document = {"kube_node_ip": address, "kube_host_set_hostname": False}
    for name in sorted(set(flags) & set(TUNING)):
        (variable, unit), value = TUNING[name], flags.pop(name)
        variables[variable] = int(value) // unit if unit and value.isdigit() else value
    # With only RSA cipher suites, no client could connect to a member that has the role's default ECDSA key.
    needs_rsa = "ECDSA" not in flags.get("cipher-suites", "ECDSA")
    return variables | non_empty({
        "kube_host_swap": "keep" if member["has_swap"] else "",
        "etcd_metrics_urls": [url for url in flags.pop(METRICS, "").split(",") if url],
        "etcd_cert_sans": sorted(set(member["names"]) - {address, "localhost", *LOOPBACKS}),
        "etcd_encryption_algorithm": "RSA-2048" if needs_rsa else "",
        "etcd_extra_env": {environment_name(name): shown_value(name, value) for name, value in flags.items()},
    })  # fmt: skip


def _role_problems(variables: Mapping[str, Any]) -> list[str]:
    others = {"metrics_urls": variables.get("etcd_metrics_urls", []), "extra_env": variables.get("etcd_extra_env", {})}
    return problems(etcd_inputs({"name": "", "address": "", **tuning_inputs(variables), **others}))


def _differences(member: Mapping[str, Any], address: str, *, is_node: bool) -> Iterator[str]:
    listeners = set(member["settings"].get("listen-client-urls", "").split(","))
    if others := sorted(listeners - {"", client_url(address), client_url("127.0.0.1")}):
        yield f"etcd listens on its own address and 127.0.0.1 instead of {', '.join(others)}"
    if member["ignored"]:
        yield f"{', '.join(map(environment_name, member['ignored']))} is dropped, because this etcd has no such setting"
    if is_node and (names := sorted(name for name in member["names"] if "." in name and not is_address(name))):
        yield f"etcd's new certificate is valid for the node's name and address, but not for {', '.join(names)}"
    if member["overrides"]:
        yield f"the settings in {', '.join(member['overrides'])} move to the inventory"
    if member["kind"] == POD:
        yield "the standalone kubelet is disabled"


def _survey_member(etcd: Mapping[str, Any], variables: Document, *, is_node: bool) -> MemberSurvey:
    """On a dedicated machine, this adds the host's variables to `variables`."""
    member = etcd["member"]
    url = member["settings"].get("initial-advertise-peer-urls", "")
    address = urlsplit(url.partition(",")[0]).hostname or ""
    survey = MemberSurvey(member["kind"], etcd["phase"], member["is_managed"], url, address, member["version"])
    survey.ca, survey.has_ca_key = member["cas"][0], bool(member["ca_key"])
    survey.has_record = etcd["has_record"]
    survey.irreversible = [f"etcd's original {path} is missing or has expired" for path in etcd["unusable"]]
    if etcd["installed_ca"] not in ("", survey.ca):
        survey.irreversible.append("etcd's CA was replaced")
    survey.refusals = [*_refusals(member, etcd["installed_ca"]), *_flag_refusals(member["settings"])]
    if not is_address(address) or url != peer_url(address):
        step = f"Change it in the member list and in etcd's settings, {ONE_AT_A_TIME}"
        survey.refusals.append([f"etcd's peer URL is {url}, but the playbooks need https://ADDRESS:2380", step])
    survey.differences = list(_differences(member, address, is_node=is_node))
    if not is_node:
        variables |= _machine_variables(member, address)
        step = f"Change the setting {ONE_AT_A_TIME}"
        survey.refusals += [[f"the etcd role refuses a setting: {text}", step] for text in _role_problems(variables)]
    return survey


def survey_etcd(survey: Survey, etcd: Mapping[str, Any]) -> None:
    """etcd: the result of etcd_files.read_etcd."""
    if "member" in etcd:
        survey.etcd["member"] = asdict(_survey_member(etcd, survey.host_variables, is_node=not etcd.get("is_machine")))
    if "client" in etcd:
        survey.etcd |= {"client": etcd["client"], **etcd["cluster"], "is_moved": etcd["client_now"] != etcd["client"]}
        versions = sorted(member["version"] for member in etcd["cluster"].get("members", ()) if member["version"])
        survey.versions["etcd"] = versions[-1] if versions else ""


def as_stacked(files: Mapping[str, Any]) -> Mapping[str, Any]:
    """A control plane's files as if kubeadm ran its etcd, so that the rules for static pods derive the variables."""
    converted: Document = copy.deepcopy(dict(files))
    plane, stored = converted["control_plane"], converted["found"]["stored"]["kubeadm-config"]
    cluster = cluster_document(stored)
    if "external" not in (cluster.get("etcd") or {}) or "client" not in files.get("etcd", {}):
        return files
    stored["ClusterConfiguration"] = json.dumps(cluster | {"etcd": {"local": {}}})
    # The members have the key, and the plan checks that.
    plane["missing_keys"] = [path for path in plane["missing_keys"] if path != CA_KEY]
    client = files["etcd"]["client"]
    plane["named_files"] = [path for path in plane.get("named_files", ()) if path not in client.values()]
    if not plane["plain"]:
        plane["running"][ETCD] = ""
        return converted
    api = ETCD_CERTIFICATE_VOLUME.sub("", without_flags(plane["running"][API], ["etcd-servers-overrides"]))
    for name in CLIENT_FLAGS:
        api = with_flag(api, name, flag(plane["plain"][API], name))
    member = files["etcd"].get("member")
    flags = carried_flags(member, is_stacked=True) if member else {}
    etcd = plane["plain"][ETCD]
    lines = [f"- {json.dumps(f'--{name}={value}')}" for name, value in flags.items()]
    plane["running"] |= {API: api, ETCD: with_lines_after(without_flags(etcd, flags) if flags else etcd, "name", lines)}
    return converted

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags of a stacked etcd, from the same variables as an external one. Pure.

Only values that differ from etcd's defaults become flags, so a cluster that sets none keeps its manifests.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..common.flag_values import invalid, render_flags
from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import InputError
from .environment import FORBIDDEN, NOT_SUPPORTED, EtcdInputs, etcd_inputs, problems, timing

VARIABLE = "kube_control_plane_etcd_args"
# The member's identity, addresses, certificates and storage. kubeadm, the probes and the playbooks depend on them.
OWNED = frozenset({
    "name", "data-dir", "advertise-client-urls", "listen-client-urls", "listen-peer-urls",
    "cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls", "peer-cert-file", "peer-key-file",
    "peer-trusted-ca-file", "peer-client-cert-auth", "peer-auto-tls", "strict-reconfig-check",
})  # fmt: skip
# The flags that have a dedicated variable, with the variable's unit. 0 stands for text.
TUNING = {
    "heartbeat-interval": ("etcd_heartbeat_ms", 1),
    "election-timeout": ("etcd_election_ms", 1),
    "quota-backend-bytes": ("etcd_quota_mib", 1 << 20),
    "max-request-bytes": ("etcd_max_request_kib", 1 << 10),
    "auto-compaction-mode": ("etcd_compaction_mode", 0),
    "auto-compaction-retention": ("etcd_compaction_retention", 0),
}
# The probes use the first URL, and the monitors need the loopback address. A host's own address belongs in a patch.
_EVERY_HOST = r"(?:127\.0\.0\.1|0\.0\.0\.0|\[::\])"
METRICS = re.compile(rf"http://{_EVERY_HOST}:2381(?:,https?://{_EVERY_HOST}:\d+)*")
CORRUPTION_GATE = "InitialCorruptCheck"


def _tuning(inputs: EtcdInputs) -> dict[str, str]:
    heartbeat, election = timing(inputs)
    return {
        "heartbeat-interval": str(heartbeat),
        "election-timeout": str(election),
        "quota-backend-bytes": str(inputs.quota_mib << 20),
        "max-request-bytes": str(inputs.max_request_kib << 10),
        "auto-compaction-mode": inputs.compaction_mode,
        "auto-compaction-retention": str(inputs.compaction_retention),
    }


# etcd's defaults for the flags in TUNING, and for others that installers spell out.
DEFAULTS = {
    **_tuning(EtcdInputs("", "")),
    "log-level": "info",
    "max-snapshots": "5",
    "max-wals": "5",
    "metrics": "basic",
}


def environment_name(flag: str) -> str:
    """The environment variable that etcd reads instead of this flag."""
    return f"ETCD_{flag.upper().replace('-', '_')}"


def is_managed_flag(name: str) -> bool:
    return name in OWNED or environment_name(name).startswith(FORBIDDEN)


def tuning_inputs(variables: Mapping[str, Any]) -> dict[str, Any]:
    """The dedicated variables among these inventory variables, as fields of EtcdInputs."""
    return {name.removeprefix("etcd_"): variables[name] for name, _unit in TUNING.values() if name in variables}


def _check_flag(name: str) -> None:
    variable = environment_name(name)
    if name in TUNING:
        dedicated = TUNING[name][0]
        choices = f"etcd_profile or {dedicated}" if dedicated.endswith("_ms") else dedicated
        raise invalid(VARIABLE, f"the flag {name} has a dedicated variable", f"Remove it, and set {choices}")
    if is_managed_flag(name):
        raise invalid(VARIABLE, f"the flag {name} is managed by the collection", "Remove it")
    if variable in NOT_SUPPORTED:
        raise invalid(VARIABLE, f"the flag {name} is not supported, because {NOT_SUPPORTED[variable]}", "Remove it")


def _extra(given: Mapping[str, Any]) -> dict[str, str]:
    flags = {entry["name"]: entry["value"] for entry in render_flags(VARIABLE, given)}
    for name in flags:
        _check_flag(name)
    if not METRICS.fullmatch(flags.get("listen-metrics-urls", "http://127.0.0.1:2381")):
        patch = SetVariable("kube_control_plane_patches").saying("add the flag with kube_control_plane_patches")
        step = NextStep("Use http://0.0.0.0:2381", OR, ". For each host's own address, ", patch)
        raise invalid(VARIABLE, "listen-metrics-urls must serve 127.0.0.1:2381, and fit every control plane node", step)
    gates = flags.get("feature-gates")
    if gates is not None and CORRUPTION_GATE not in gates:
        # The flag replaces kubeadm's, which keeps a corrupt member from starting.
        flags["feature-gates"] = ",".join(filter(None, (f"{CORRUPTION_GATE}=true", gates)))
    return flags


def stacked_flags(values: Mapping[str, Any], extra: Mapping[str, Any]) -> dict[str, str]:
    """values: fields of EtcdInputs, None if the variable is not set. Raises SettingError."""
    try:
        given = {name: value for name, value in values.items() if value is not None}
        inputs = etcd_inputs({"name": "", "address": "", **given})
        found = problems(inputs)
    except InputError as exc:
        found = [f"{exc.what}: {exc.found}"]
    if found:
        raise invalid("etcd settings", "; ".join(found), "Correct these etcd_* variables")
    return {name: value for name, value in _tuning(inputs).items() if value != DEFAULTS[name]} | _extra(extra)

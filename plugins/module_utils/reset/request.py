# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the selection of hosts to reset, and report the result for each. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.input_types import as_names
from ..common.next_steps import OR, NextStep, Playbook, Rerun
from ..common.text_tables import host_list, natural, table
from ..errors import InputError, RefusedError

ALL = "all"


@dataclass(frozen=True)
class ResetRequest:
    hosts: tuple[str, ...]
    whole_cluster: bool

    def with_monitors(self, monitors: Sequence[str]) -> list[str]:
        """Monitors are reset only if no cluster is left to watch."""
        return list(dict.fromkeys([*self.hosts, *(monitors if self.whole_cluster else ())]))


def parse_request(
    names_given: str, confirm: str, cluster: str, hosts: Sequence[str], balancers: Sequence[str]
) -> ResetRequest:
    """names_given: host names separated by commas, or `all`. hosts: all hosts of the cluster."""
    known = sorted(set(hosts), key=natural)
    names = as_names(names_given)
    if not names:
        raise InputError(
            "No host to reset was named",
            where="nodes",
            found="nothing",
            next_step=f"Name one or more of {host_list(known)}, or all",
        )
    if ALL in names and len(names) > 1:
        raise InputError(
            "-e nodes has both `all` and host names", found=names_given[:200], next_step="Give either `all` or names"
        )
    unknown = [name for name in names if name not in known and name != ALL]
    if unknown:
        raise InputError(
            f"The inventory has no host {', '.join(name[:80] for name in unknown)}",
            where="nodes",
            found=f"the hosts of this cluster are {', '.join(known)}",
            next_step="Use the names from the inventory",
        )
    if confirm != cluster:
        raise RefusedError(
            "A reset must be confirmed with the cluster's name; nothing was changed",
            where="confirm",
            found=repr(confirm[:80]) if confirm else "nothing",
            next_step=NextStep("If you want to reset hosts of this cluster, add ", Rerun(confirm=cluster)),
        )
    chosen = known if names == [ALL] else sorted(set(names), key=natural)
    whole_cluster = set(chosen) == set(known)
    if not whole_cluster and balancers and set(balancers) <= set(chosen):
        raise RefusedError(
            "This would remove the last load balancer in front of the API servers; nothing was changed",
            where=host_list(balancers),
            found=f"{host_list(set(known) - set(chosen))} would stay",
            next_step=NextStep(
                "Name all hosts",
                OR,
                ", or replace the load balancers one at a time with ",
                Playbook("replace_node", nodes="NAME"),
            ),
        )
    return ResetRequest(tuple(chosen), whole_cluster)


@dataclass(frozen=True)
class HostResult:
    host: str
    # blank, reset, planned, leftovers, failed or unreachable.
    state: str
    found: str
    notes: tuple[str, ...] = ()
    # Keys, credentials and cluster data that remain.
    sensitive: tuple[str, ...] = ()

    @property
    def is_success(self) -> bool:
        return self.state in ("blank", "reset", "planned")


def host_result(host: str, result: Mapping[str, Any], *, planned: bool) -> HostResult:
    """Interpret a result of node_reset. planned: nothing has been changed yet."""
    steps, leftovers = list(result.get("steps") or ()), list(result.get("leftovers") or ())
    kept = [f"{path} has etcd data" for path in result.get("etcd_data") or ()]
    notes = (*(result.get("left_alone") or ()), *kept)
    sensitive = tuple(result.get("sensitive") or ())
    if leftovers:
        return HostResult(host, "leftovers", "; ".join(leftovers), notes, sensitive)
    if result.get("unreachable"):
        return HostResult(host, "unreachable", str(result.get("msg") or "it does not respond"))
    if result.get("failed") or "steps" not in result:
        return HostResult(host, "failed", str(result.get("msg") or "the task did not run there"))
    if not steps:
        return HostResult(host, "blank", "nothing to remove", notes, sensitive)
    return HostResult(host, "planned" if planned else "reset", f"{len(steps)} steps", notes, sensitive)


def report(results: Sequence[HostResult], steps: Mapping[str, Sequence[str]], width: int) -> str:
    """One table for all hosts. Failures come last, where a terminal shows them. steps: the planned steps by host."""
    ordered = sorted(results, key=lambda item: (not item.is_success, natural(item.host)))
    rows = [
        [item.state if item.is_success else item.state.upper(), item.host, item.found, "; ".join(item.notes)]
        for item in ordered
    ]
    plans = [
        line for host, texts in steps.items() if texts for line in (f"{host}:", *(f"  - {text}" for text in texts))
    ]
    results_table = table(["RESULT", "HOST", "FOUND", "KEPT"], rows, width)
    return "\n".join([*plans, *results_table, *_sensitive_lines(ordered), summary(results)])


def _sensitive_lines(results: Sequence[HostResult]) -> list[str]:
    """These lines go below the table, because the table would wrap the paths."""
    lines = [f"  {item.host}: {text}" for item in results for text in item.sensitive]
    heading = "Keys and cluster data that reset keeps. Erase them before a machine is reused or leaves your control:"
    return [heading, *lines] if lines else []


def summary(results: Sequence[HostResult]) -> str:
    failed = [item.host for item in results if not item.is_success]
    holding = [item.host for item in results if item.sensitive]
    remains = f"; keys or cluster data remain on {host_list(holding)}" if holding else ""
    if failed:
        return f"Reset: {len(failed)} of {len(results)} hosts failed: {host_list(failed)}{remains}"
    if any(item.state == "planned" for item in results):
        return f"Reset: {len(results)} of {len(results)} hosts would be reset; nothing was changed"
    return f"Reset: {len(results)} of {len(results)} hosts are reset{remains}"

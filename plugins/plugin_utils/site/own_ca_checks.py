# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of the CAs that the user supplies, against each other and against the CAs on the hosts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE, ETCD, WORKER

from ...module_utils.certificates.own_ca_variables import VARIABLES
from ...module_utils.cluster.facts import NodeInfo
from ...module_utils.cluster.inputs import SiteInputs
from ...module_utils.common.findings import Finding, fatal, warning
from ...module_utils.common.next_steps import OR, NextStep, Playbook
from ...module_utils.errors import InputError
from ...module_utils.site.etcd_plan import EXTERNAL
from ...module_utils.site.node_actions import reset_step
from ...module_utils.site.plan import NEW, SitePlan
from ..certificates import own_ca

CHECK = "own-ca"


def _refusal(error: InputError) -> Finding:
    return fatal("", CHECK, f"{error.what} ({error.where}): {error.found}", error.next_step)


@dataclass(frozen=True)
class OwnCaCheck:
    inputs: SiteInputs
    plan: SitePlan
    nodes: Mapping[str, NodeInfo]
    # The templated variables of each host in the play.
    variables: Mapping[str, Mapping[str, Any]]
    now: datetime
    pipelining: bool = True

    def findings(self) -> Iterator[Finding]:
        new: list[own_ca.SuppliedCa] = []
        for purpose in VARIABLES:
            values = self._values(purpose)
            if self.plan.seed and VARIABLES[purpose].is_set(values):
                try:
                    yield from self._check(purpose, values, new)
                except InputError as exc:
                    yield _refusal(exc)
        try:
            own_ca.check_distinct(new)
        except InputError as exc:
            yield _refusal(exc)
        if not self.pipelining and any(not self._is_external(ca.purpose) for ca in new):
            found = "SSH pipelining is off, so Ansible would write the CA's key to a temporary file on the Ansible host"
            yield fatal("", CHECK, found, "Set `pipelining = true` in the section [connection] of ansible.cfg")

    def _check(self, purpose: str, values: Mapping[str, Any], new: list[own_ca.SuppliedCa]) -> Iterator[Finding]:
        """Adds the CA to `new` if this run installs it."""
        host, present = self._present(purpose)
        if present and not own_ca.is_supplied(purpose, values, present):
            yield self._different(purpose, host)
        elif self.plan.state != NEW or (present and self._is_external(purpose)):
            # A CA that is in use is not validated again: site must still work in its last year.
            self._check_joining_hosts(purpose, values)
        elif (ca := own_ca.read_ca(purpose, values)) and not self.inputs.rules.restores:
            own_ca.check_suitable(ca, self.now, self._names(purpose, self._subjects(purpose)))
            new.append(ca)

    def _check_joining_hosts(self, purpose: str, values: Mapping[str, Any]) -> None:
        joining = [host for host in self._subjects(purpose) if self.plan.joins(host)]
        try:
            ca = own_ca.read_ca(purpose, values) if joining else None
        except InputError:
            # The hosts have the CA, so the run needs nothing else from the variables.
            return
        if ca:
            own_ca.check_names(ca, self._names(purpose, joining))

    def _is_external(self, purpose: str) -> bool:
        return purpose == "etcd" and self.plan.etcd.topology == EXTERNAL

    def _values(self, purpose: str) -> Mapping[str, Any]:
        """The variables of the host that has this CA, or else of a similar host in the play."""
        if self._is_external(purpose):
            hosts = [self.plan.etcd.ca_host, *self.inputs.names(ETCD)]
        else:
            hosts = [self.plan.seed, *self.inputs.names(CONTROL_PLANE)]
        values = next((self.variables[host] for host in hosts if host in self.variables), {})
        is_unmanaged = (
            purpose == "etcd" and not self._is_external(purpose) and values.get("kube_control_plane_etcd_external")
        )
        return {} if is_unmanaged else values

    def _present(self, purpose: str) -> tuple[str, str]:
        """A host, and the CA that it has or gets from a backup. The CA is "" if there is none or it is unknown."""
        host = self.plan.etcd.ca_host if self._is_external(purpose) else self.plan.seed
        if purpose == "ca":
            return host, self.inputs.rules.restore_ca or self.plan.ca_pem
        if host not in self.nodes:
            return host, ""
        facts = self.nodes[host].kubernetes
        return host, facts.etcd_ca_pem if purpose == "etcd" else facts.front_proxy_ca_pem

    def _different(self, purpose: str, host: str) -> Finding:
        names, rotate = VARIABLES[purpose], Playbook("rotate_ca")
        if self.inputs.rules.restores and not self._is_external(purpose):
            found = f"{names.cert} is not the {names.title} of the backup. The restored cluster gets the backup's CA"
            return warning("", CHECK, found, NextStep("After the restore, switch to your CA: ", rotate))
        if self.plan.state == NEW:
            found = f"{names.path}.crt, from an earlier run or placed by hand, has another key than {names.cert}"
            return fatal(
                host,
                CHECK,
                found,
                NextStep("Correct or remove the variables to keep this CA", OR, ". ", reset_step(host)),
            )
        found = f"{names.cert} has another public key than the {names.title} of the running cluster"
        return fatal(
            "",
            CHECK,
            found,
            NextStep("Correct or remove the variables", OR, ". Or switch the cluster to this CA: ", rotate),
        )

    def _subjects(self, purpose: str) -> list[str]:
        """The hosts in the play whose names appear in certificates of this CA."""
        hosts = list(self.inputs.names(ETCD if self._is_external(purpose) else CONTROL_PLANE))
        serving = boolean(self._values(purpose).get("kube_kubelet_serving_certificates", False), strict=False)
        hosts += self.inputs.names(WORKER) if purpose == "ca" and serving else ()
        return [host for host in hosts if host in self.variables]

    def _names(self, purpose: str, hosts: list[str]) -> list[str]:
        return [
            name
            for host in hosts
            for name in own_ca.required_names(
                purpose,
                {**self.variables[host], "inventory_hostname": host, "kube_node_ip": self.inputs.hosts[host].node_ip},
            )
        ]

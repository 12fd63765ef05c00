# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn what the hosts have registered into the facts of a CA rotation."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from ...module_utils.ca_rotation.facts import ClusterObjects, RotationFacts, RotationMachine
from ...module_utils.ca_rotation.record import FINISH, PREPARE, parse_record
from ...module_utils.ca_rotation.slots import slots_of
from ...module_utils.certificates.inventory import reported_roles
from ...module_utils.certificates.own_ca_variables import VARIABLES
from ...module_utils.common.x509 import names_of
from ..actions.host_results import result_of, untemplated
from ..actions.plain_values import plain
from ..actions.registers import CA_ROTATION_STATE
from ..certificates.own_ca import OwnCa, own_cas
from ..site.unreachable_hosts import problem_of
from .changes import HostStage


def read_facts(roles: Mapping[str, Sequence[str]], hostvars: Mapping[str, Any], now: datetime) -> RotationFacts:
    machines = []
    views: list[Mapping[str, Any]] = []
    for name, own in roles.items():
        result = plain(result_of(untemplated(hostvars, name), [CA_ROTATION_STATE]))
        if "rotation" not in result:
            machines.append(RotationMachine(name, tuple(own), problem=problem_of(result)[1]))
            continue
        values = dict(result["rotation"])
        view, record = values.pop("cluster", None), values.pop("record")
        if view is not None:
            views.append(view)
            values["reaches_api"] = not view.get("problem")
        actual = reported_roles(own, values.get("files", ()))
        machines.append(RotationMachine(name, actual, record=parse_record(record) if record else None, **values))
    cluster = min(views, key=lambda view: "problem" in view, default={"problem": "no control plane node could be read"})
    facts = RotationFacts(machines, ClusterObjects(**cluster), now.timestamp())
    if facts.rotation is None or facts.stage in (PREPARE, FINISH):
        return facts
    stages = [HostStage(facts.rotation, facts.stage, one.roles, one.files, now) for one in machines]
    return replace(facts, machines=[replace(one, outdated=stage.outdated()) for one, stage in zip(machines, stages)])


def read_own_cas(
    facts: RotationFacts, subjects: Collection[str], hostvars: Mapping[str, Any], now: datetime
) -> dict[str, OwnCa]:
    """Each CA's variables come from a host that has its key. Those of a CA that stays are not validated."""
    values: dict[str, Any] = {}
    for subject, names in VARIABLES.items():
        source = hostvars[facts.holders(subject)[0].name] if subject in subjects and facts.holders(subject) else {}
        values |= {name: source.get(name) or "" for name in (names.cert, names.key, names.chain) if name}
    return own_cas(values, now, {subject: _certified_names(facts, subject) for subject in VARIABLES})


def _certified_names(facts: RotationFacts, subject: str) -> list[str]:
    """The DNS names and addresses in all certificates that the new CA will reissue."""
    certificates = [
        machine.files.get(slot.path, {}).get("cert", "")
        for machine in facts.machines
        for slot in slots_of(machine.roles)
        if slot.subject == subject
    ]
    return sorted({name for certificate in certificates for name in names_of(certificate)})

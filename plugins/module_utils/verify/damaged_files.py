# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the files of kubeadm and the kubelet, the binaries and the images that are damaged. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..common.light_repair import DISCARD_FILES, LightRepair
from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row
from ..host.damage_advice import CHECK, describe, repair_step
from ..host.damaged_files import SHARED_FILES, disposable
from ..host.operations import OPERATIONS
from .agreement import sound_source
from .host_health import HostHealth

JOIN = next(operation for operation in OPERATIONS if operation.name == "join")


def check_files(
    host: HostHealth, control_planes: Sequence[str], etcd_members: Sequence[str], hosts: Sequence[HostHealth] = ()
) -> Iterator[Row]:
    facts = host.facts.kubernetes
    if not facts.damaged:
        return
    source = sound_source(hosts, facts.damaged.keys() & SHARED_FILES)
    is_worker = host.name not in (*control_planes, *etcd_members)
    step: str = repair_step(host.name, facts.damaged, is_worker=is_worker, source=source)
    repair = LightRepair(DISCARD_FILES) if disposable(facts.damaged) else None
    if facts.marker in JOIN.stages:
        step, repair = JOIN.resume_step(host.name), None
    yield Row(CHECK, host.name, "fail", describe(facts.damaged), step, repair=repair)


def check_software(host: HostHealth) -> Iterator[Row]:
    if host.damaged_software:
        step = NextStep("Run ", Playbook("site"), ": it repairs the binaries and images")
        yield Row(CHECK, host.name, "fail", describe(host.damaged_software), step)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install, update and remove a host's packet filter."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, SetVariable
from ..common.paths import PACKET_FILTER, PACKET_FILTER_DROP_IN, PACKET_FILTER_TABLE
from ..common.units import PACKET_FILTER_UNIT
from ..errors import CommandError, InputError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from ..host.systemd import DesiredUnit, UnitPlan, apply_units, plan_units, read_units
from .detect import is_filter_loaded, stored_filter
from .packet_filter import Machines, PacketFilter, parse_filter, render

SERVICE, TIMER = f"{PACKET_FILTER_UNIT}.service", f"{PACKET_FILTER_UNIT}.timer"
UNIT_SECONDS = 60
_LOAD = f"/usr/sbin/nft -f {PACKET_FILTER}"
_DIGEST = f'/usr/sbin/nft list chain {PACKET_FILTER_TABLE} strangers 2>/dev/null | grep -o "digest [0-9a-f]*"'
UNIT_FILES = {
    f"/etc/systemd/system/{SERVICE}": f"""# Kept by quorum.kubeadm.
[Unit]
Description=Load the cluster's packet filter
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target
After=nftables.service

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'loaded=$$({_DIGEST}) && grep -qF "$$loaded" {PACKET_FILTER} || {_LOAD}'
# The timer starts this every minute, so log only errors.
SyslogLevel=err
LogLevelMax=notice

[Install]
WantedBy=multi-user.target
""",
    f"/etc/systemd/system/{TIMER}": """# Kept by quorum.kubeadm.
[Unit]
Description=Restore the cluster's packet filter after a flush of the ruleset

[Timer]
OnActiveSec=50
OnUnitInactiveSec=50
AccuracySec=5

[Install]
WantedBy=timers.target
""",
    PACKET_FILTER_DROP_IN: f"""# Kept by quorum.kubeadm.
# nftables.service flushes all tables when it starts, reloads or stops.
[Service]
ExecStartPost=-{_LOAD}
ExecReload=-{_LOAD}
ExecStopPost=-{_LOAD}
""",
}


@dataclass(frozen=True)
class FilterChange:
    # The new content by path; None removes the file.
    files: Mapping[str, str | None]
    units: UnitPlan
    # The ruleset to load.
    rules: str = ""
    deletes_table: bool = False

    def steps(self) -> list[str]:
        files = [f"{'write' if text else 'remove'} {path}" for path, text in self.files.items()]
        table = ["load"] if self.rules else ["delete"] if self.deletes_table else []
        return [*(f"{verb} the table {PACKET_FILTER_TABLE}" for verb in table), *files, *self.units.steps()]


def plan_change(host: Host, config: PacketFilter | None) -> FilterChange:
    """None removes the filter."""
    rules = render(config) if config else ""
    # The facts report a filter as long as its file exists, so that an interrupted run is finished.
    texts = {PACKET_FILTER: rules, **UNIT_FILES} if config else dict.fromkeys([*UNIT_FILES, PACKET_FILTER])
    files = {path: text for path, text in texts.items() if host.read_text(path) != text}
    desired = [
        DesiredUnit(TIMER, enabled=bool(config), state="started" if config else "stopped"),
        DesiredUnit(SERVICE, enabled=bool(config)),
    ]
    reload = not files.keys().isdisjoint(UNIT_FILES)
    units = plan_units(desired, read_units(host, [TIMER, SERVICE]), reload=reload, expected={TIMER, SERVICE})
    if config:
        return FilterChange(files, units, "" if is_filter_loaded(host, rules) else rules)
    return FilterChange(files, units, deletes_table=not host.run(_table("list")).code)


def plan_update(host: Host, admitted: Machines, forgotten: Collection[str]) -> FilterChange:
    """Change only the machines of an existing filter. One that the operator has stopped stays stopped."""
    stored = host.read_text(PACKET_FILTER)
    if stored is None:
        return FilterChange({}, UnitPlan(()))
    config = parse_filter(stored_filter(stored))
    if config is None:
        raise InputError(
            "The packet filter's file is damaged", where=PACKET_FILTER, next_step=NextStep("Run ", Playbook("site"))
        )
    rules = render(config.with_machines(admitted, forgotten))
    is_outdated = not host.run(_table("list")).code and not is_filter_loaded(host, rules)
    return FilterChange({PACKET_FILTER: rules} if rules != stored else {}, UnitPlan(()), rules if is_outdated else "")


def _table(verb: str) -> list[str]:
    return ["nft", verb, "table", *PACKET_FILTER_TABLE.split()]


def _require(host: Host, command: list[str]) -> None:
    answer = host.run(command)
    if answer.code:
        step = NextStep("Fix the cause, ", THEN_RERUN, OR, ". Or ", SetVariable("kube_host_packet_filter", value=False))
        raise CommandError(
            "nftables rejected the packet filter", where=" ".join(command), found=answer.text[:500], next_step=step
        )


def apply_change(host: Host, change: FilterChange) -> None:
    """The file changes before the kernel's table, so that the timer cannot bring the old rules back."""
    apply_units(host, change.units.early, UNIT_SECONDS)
    if change.deletes_table:
        _require(host, _table("delete"))
    for path, text in change.files.items():
        if text is None:
            remove(host.real(path))
        else:
            make_folders(os.path.dirname(host.real(path)))
            write_file(host.real(path), text, 0o644)
    if change.rules:
        _require(host, ["nft", "-f", PACKET_FILTER])
    apply_units(host, change.units.late, UNIT_SECONDS)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the collection's rules to a host's firewalls."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..common.next_steps import OR, THEN_RERUN, NextStep, SetVariable
from ..common.paths import NFTABLES_DROP_IN, NFTABLES_RULES
from ..errors import CommandError
from ..host.atomic_write import make_folders, remove, sync_trees, write_file
from ..host.host import Host
from . import rules as rl
from .commands import Command, change_commands, nft_rule
from .detect import find_firewalls
from .openings import Opening, owned_openings
from .read import read_chains

_MARK = "# Kept by quorum.kubeadm.host_firewall. Changes are overwritten.\n"
_LOAD = f"-/usr/sbin/nft -f {NFTABLES_RULES}"
# firewalld and ufw do not sync the rules that they save.
_SAVED_RULES = ("/etc/firewalld", "/etc/ufw")
_DROP_IN_TEXT = f"{_MARK}[Service]\nExecStartPost={_LOAD}\nExecReload={_LOAD}\n"


@dataclass(frozen=True)
class FirewallPlan:
    commands: tuple[Command, ...]
    # The new content by path; None removes the file.
    files: Mapping[str, str | None]

    def steps(self) -> list[str]:
        files = [f"{'write' if text else 'remove'} {path}" for path, text in self.files.items()]
        return [*map(shlex.join, self.commands), *files]


def make_plan(host: Host, openings: Iterable[Opening]) -> FirewallPlan:
    """Plan the changes that result in exactly these openings. Rules not owned by the collection are left alone."""
    desired = list(openings)
    chains = read_chains(host, find_firewalls(host))
    lines = [" ".join(nft_rule(one)) + "\n" for one in sorted(desired) if one.program == rl.NFTABLES]
    texts: tuple[str | None, str | None] = (_MARK + "".join(lines), _DROP_IN_TEXT) if lines else (None, None)
    changed = {
        path: text for path, text in zip((NFTABLES_RULES, NFTABLES_DROP_IN), texts) if host.read_text(path) != text
    }
    return FirewallPlan(tuple(change_commands(owned_openings(chains), desired)), changed)


def apply_plan(host: Host, plan: FirewallPlan) -> None:
    reload = [("systemctl", "daemon-reload")] if NFTABLES_DROP_IN in plan.files else []
    for path, text in plan.files.items():
        if text is None:
            remove(host.real(path))
        else:
            make_folders(os.path.dirname(host.real(path)))
            write_file(host.real(path), text, 0o644)
    for command in (*plan.commands, *reload):
        answer = host.run(list(command))
        if answer.code:
            raise CommandError(
                "The firewall rejected a rule",
                where=" ".join(command),
                found=answer.text[-500:],
                next_step=NextStep(
                    "Fix the cause, ",
                    THEN_RERUN,
                    OR,
                    ". Alternatively, ",
                    SetVariable("kube_host_firewall", "ignore"),
                    " and open the ports yourself",
                ),
            )
    if plan.commands:
        sync_trees(*map(host.real, _SAVED_RULES))

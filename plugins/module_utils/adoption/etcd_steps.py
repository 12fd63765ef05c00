# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that bring a host to each state of its etcd's conversion or rollback."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from ..host.host import Host
from ..host.other_tools import UNFINISHED_ADOPTION
from . import record
from .etcd_files import CONVERTED, UNCHANGED, read_found_etcd, read_phase
from .etcd_switch import MemberSwitch, copy_files, missing_files

STATES = ("etcd_prepared", "etcd_switching", "etcd_converted", "etcd_finished", "etcd_reverted", "etcd_absent")
Steps = dict[str, Callable[[], object]]


@dataclass(frozen=True)
class EtcdSteps:
    host: Host
    packages: list[str]
    # The member's new name, and its client URL.
    name: str = ""
    url: str = ""
    # Returns the member's static pod manifest, or "" on a dedicated machine.
    manifest: Callable[[], str] = str

    def reach(self, state: str, *, check_mode: bool) -> list[str]:
        steps = self._plan(state)
        for step in () if check_mode else steps.values():
            step()
        return list(steps)

    def _plan(self, state: str) -> Steps:
        host, recorded, phase = self.host, record.read_record(self.host), read_phase(self.host)
        etcd = recorded["found"]["etcd"] if recorded else read_found_etcd(host)
        switch = MemberSwitch(host, etcd.get("member", {}), self.url)
        files = missing_files(host, etcd) if state == "etcd_prepared" else {}
        is_marked, is_machine = host.exists(UNFINISHED_ADOPTION), bool(etcd.get("is_machine"))
        save = partial(record.save, host, {"etcd": etcd}, self.packages)
        # The target state, whether the step is needed, its description and its function.
        table = (
            ("etcd_prepared", not recorded, "save the machine's files", save),
            ("etcd_prepared", is_machine, f"write {UNFINISHED_ADOPTION}", partial(record.begin_machine, host)),
            ("etcd_prepared", files, f"copy to {', '.join(files)}", partial(copy_files, host, files)),
            ("etcd_switching", phase != CONVERTED, "prepare the new service", switch.prepare_service),
            ("etcd_converted", phase != CONVERTED, "convert it", lambda: switch.convert(self.name, self.manifest())),
            ("etcd_finished", is_marked, f"remove {UNFINISHED_ADOPTION}", partial(record.finish, host)),
            ("etcd_reverted", not is_marked, f"write {UNFINISHED_ADOPTION}", partial(record.begin_rollback, host)),
            ("etcd_reverted", phase != UNCHANGED, "start the original member", switch.revert),
            ("etcd_absent", recorded, "restore the machine's files", partial(record.restore, host)),
            ("etcd_absent", recorded, "delete the record", partial(record.forget, host)),
        )
        return {text: step for target, is_needed, text, step in table if target == state and is_needed}

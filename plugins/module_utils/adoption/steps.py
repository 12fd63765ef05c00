# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that bring a node to each state of its adoption or rollback."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from ..common.next_steps import Manual, NextStep, Rerun, Shell
from ..core_addons.rollout import RECORD as CORE_ADDONS
from ..drift.node_files import CONFIG_MAPS
from ..errors import CommandError
from ..host.container_cgroups import CONTAINERD, restore_device_cgroups
from ..host.host import Host
from ..host.other_tools import UNFINISHED_ADOPTION
from ..kube.client import KubeApi
from . import proxy_host, record
from .node_files import changed_stored, read_found, restore_stored
from .survey import ADOPTED, FOREIGN, STARTED, TAKEN

STATES = ("started", "joined", "taken", "finished", "reverting", "stored", "restored", "absent")
PROXY_STATES = ("proxy_saved", "proxy_switched", "admins_switched")
RESTART_SECONDS = 120.0
Steps = dict[str, Callable[[], object]]


@dataclass(frozen=True)
class NodeSteps:
    host: Host
    connect: Callable[[], KubeApi]
    packages: list[str]
    node_ip: Sequence[str] = ()
    # The local proxy, as HOST:PORT.
    server: str = ""

    def reach(self, state: str, *, check_mode: bool) -> list[str]:
        steps = self._plan(state, record.read_state(self.host))
        for step in () if check_mode else steps.values():
            step()
        return list(steps)

    def _plan(self, state: str, current: str) -> Steps:
        host = self.host
        if state == "stored":
            return self._plan_stored(self.connect())
        recorded = (STARTED, TAKEN, ADOPTED)
        with_admins = recorded if host.exists(proxy_host.ENDPOINT_RECORD) else ()
        with_proxy = recorded if host.exists(proxy_host.PROXY_RECORD) else ()
        # The target state, the states that need the step, its description and its function.
        table = (
            ("started", (FOREIGN,), "save the node's files", self._save),
            ("started", (FOREIGN, STARTED, ADOPTED), f"write {UNFINISHED_ADOPTION}", partial(record.begin, host)),
            ("joined", (STARTED,), "write the flags of a join", partial(record.write_join_flags, host, self.node_ip)),
            ("proxy_saved", (STARTED,), "save the proxy's files", partial(proxy_host.save_proxy, host)),
            ("proxy_switched", (STARTED,), "replace the proxy", partial(proxy_host.switch_proxy, host, self.server)),
            ("admins_switched", recorded, "update admin.conf", partial(proxy_host.switch_admins, host, self.server)),
            ("taken", (STARTED,), "record that the node is taken over", partial(record.mark_taken, host)),
            ("finished", (TAKEN,), f"remove {UNFINISHED_ADOPTION}", partial(record.finish, host)),
            ("reverting", recorded, f"write {UNFINISHED_ADOPTION}", partial(record.begin_rollback, host)),
            ("restored", with_admins, "restore the server in admin.conf", partial(proxy_host.restore_admins, host)),
            ("restored", with_proxy, "restore the original proxy", partial(proxy_host.restore_proxy, host)),
            ("restored", recorded, "restore the node's files", partial(record.restore, host)),
            ("restored", recorded, "restart containerd and the kubelet", self._restart),
            ("absent", recorded, "delete the record", partial(record.forget, host)),
        )
        return {text: step for target, sources, text, step in table if target == state and current in sources}

    def _plan_stored(self, api: KubeApi) -> Steps:
        names, added = changed_stored(self.host, api), f"{CONFIG_MAPS}/{CORE_ADDONS}"
        steps: Steps = {f"restore the ConfigMap {one}": partial(restore_stored, self.host, api, one) for one in names}
        if self.host.exists(proxy_host.ENDPOINT_RECORD):
            stored = record.read_record(self.host)["found"]["stored"]
            steps["restore the endpoint"] = partial(proxy_host.restore_cluster_servers, api, stored)
        return steps | ({f"delete the ConfigMap {CORE_ADDONS}": partial(api.delete, added)} if api.find(added) else {})

    def _save(self) -> None:
        record.save(self.host, read_found(self.host, self.connect()), self.packages)

    def _restart(self) -> None:
        """Enabling again repairs the links that pointed to the removed units."""
        for name in (CONTAINERD, "kubelet.service"):
            for words in (["daemon-reload"], ["reenable", name], ["restart", name]):
                if words == ["restart", CONTAINERD]:
                    restore_device_cgroups(self.host)
                result = self.host.run(["systemctl", *words], RESTART_SECONDS)
                if result.code:
                    raise CommandError(
                        f"{name} did not restart with its original files",
                        where=f"systemctl {' '.join(words)}",
                        found=result.text[-500:],
                        next_step=NextStep(
                            Manual("Fix the problem in its log"),
                            " (",
                            Shell(f"journalctl -u {name}"),
                            "), then ",
                            Rerun().saying("run the same command again"),
                        ),
                    )

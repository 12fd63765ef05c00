# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start the static pods that an interrupted restart has stopped: at boot, and before a playbook plans."""

from __future__ import annotations

import json
import sys
from functools import partial

from ..ca_rotation.files import CertificateFiles
from ..ca_rotation.restart import SAVED_FILES as SAVED_CERTIFICATES
from ..errors import KubeadmError
from ..host.host import Host
from ..host.lock import operation
from ..host.operations import read_unfinished
from ..host.stopped_pods import RESTART, read_stopped_pods
from ..kubeadm.component_file_update import ComponentFileUpdate
from ..kubeadm.static_pod_host import StaticPodHost, restart_kubelet
from ..kubeadm.static_pods import StaticPodRunner
from ..kubeadm.static_pods_recovery import StaticPodRecovery

BOOT_SECONDS = 300.0


def restore_files(host: Host, certificates: CertificateFiles | None = None) -> None:
    ComponentFileUpdate(host, None).restore()
    (certificates or CertificateFiles(host, ())).write_all(json.loads(host.read_text(SAVED_CERTIFICATES) or "{}"))


def recover(
    host: Host, runner: StaticPodRunner, *, check_mode: bool, certificates: CertificateFiles | None = None
) -> list[str]:
    """Returns the steps. The caller holds the host's lock, so the restart is no longer running.

    The operation's marker stays, because its playbook has yet to return the node to service.
    """
    if read_stopped_pods(host, read_unfinished(host)).cause != RESTART:
        return []
    if check_mode:
        return ["end the interrupted restart of the static pods"]
    return StaticPodRecovery(runner, partial(restore_files, host, certificates), partial(restart_kubelet, host)).run()


def main() -> int:
    try:
        with operation(BOOT_SECONDS):
            steps = recover(Host(), StaticPodRunner(StaticPodHost(), BOOT_SECONDS), check_mode=False)
    except (KubeadmError, OSError) as exc:
        sys.stderr.write(f"{exc}\n")
        return 1
    sys.stdout.write("".join(f"{step}\n" for step in steps or ["no restart was interrupted"]))
    return 0

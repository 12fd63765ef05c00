# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The static pods that an interrupted run has stopped come back: after a power loss, and without quorum."""

from __future__ import annotations

from functools import partial

from lab import faults, nodes
from lab.podman import inside
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.support.steps import StepAction, problem_of

STOPPED, LOST = "cp1", "cp3"
SECONDS = 180
# What a power loss leaves in the middle of an upgrade.
INTERRUPT = """
mkdir -p /var/lib/quorum-kubeadm/manifests
echo '{"action": "upgrade", "started": 1}' >/etc/kubernetes/quorum-kubeadm.json
mv /etc/kubernetes/manifests/*.yaml /var/lib/quorum-kubeadm/manifests/
"""


def runs(site: Site, program: str) -> bool:
    return site.on(STOPPED, "sh", "-c", f"pidof {program} || true").strip() != ""


def interrupt(site: Site) -> None:
    inside(site.settings, STOPPED, INTERRUPT)
    wait_for("etcd to stop", lambda: not runs(site, "etcd"), SECONDS, 1.0)


def resume(site: Site) -> str:
    return problem_of(site.play("rolling_restart", "-e", f"nodes={STOPPED}"))


def lose_power(site: Site) -> str:
    interrupt(site)
    faults.kill(site.settings, [STOPPED])
    nodes.power_on(site.settings, [STOPPED])
    wait_for("the API server to start without a playbook", partial(runs, site, "kube-apiserver"), SECONDS, 1.0)
    return resume(site)


def lose_quorum(site: Site) -> str:
    interrupt(site)
    faults.kill(site.settings, [LOST])
    if problem := site.play("recover_quorum").problem():
        return f"recover_quorum: {problem}"
    nodes.recreate(site.settings, [LOST])
    return problem_of(site.play("replace_node", "-e", f"nodes={LOST}")) or resume(site)


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("stopped static pods start after a power loss", partial(lose_power, site)),
        ("`recover_quorum` starts stopped static pods, and loses nothing", partial(lose_quorum, site)),
    ]

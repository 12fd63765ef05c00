# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into a cluster whose machines differ on purpose. No printed command may touch those differences."""

from __future__ import annotations

import shutil
import time
from collections.abc import Collection, Iterator, Sequence
from functools import partial

from lab import addons, cilium, inventory, nodes
from tests.e2e.support import Site
from tests.faults.diagnosis import deliberate_answers, diagnosis, incidents
from tests.faults.diagnosis.deliberate_differences import DIFFERENCES, harmful_advice
from tests.faults.diagnosis.diagnosis_faults import DEAD_API, PLANES, Fault, dropped, edited, on
from tests.faults.diagnosis.diagnosis_unseen import restart, restore, rewrite
from tests.faults.operations import operations
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import Failed, Passed, problem_of

MACHINES = ("cp1", "cp2", "cp3", "w1", "w2")
SCHEDULER_CONF, RESTART_SCHEDULER = "/etc/kubernetes/scheduler.conf", restart("kube-scheduler")
WRONG_SERVER = Fault(
    "every scheduler has a wrong server",
    on(PLANES, f"{rewrite(SCHEDULER_CONF, 's#server: .*#server: https://127.0.0.1:6444#')} && {RESTART_SCHEDULER}"),
    ("", "scheduler.conf on cp1, cp2, cp3 has `server: https://127.0.0.1:6444`"),
    on(PLANES, restore(SCHEDULER_CONF, ":6444", RESTART_SCHEDULER)),
    seconds=20,
)
WRONG_ADDRESS = edited(
    "an API server advertises an unused address",
    *("cp3", "kube-apiserver", r"s/\(--advertise-address=.*\)\.[0-9]*$/\1.99/", ("api service", ".99")),
    manual="set that flag to the node's own address",
)
# The restart of an API server can also cause leader elections, and the probe pods start only after those.
LOST_TRAFFIC = dropped(
    "VXLAN is blocked", "w2", "input", "udp dport 8472", ("pod network", "on w2 blocks 8472"), seconds=45, timeout=90
)
NO_SANDBOX = Fault(
    "the sandbox image is gone",
    on(
        "w2",
        'ctr -n k8s.io images rm --sync $(ctr -n k8s.io images ls | grep -F "$(ctr -n k8s.io images ls'
        " | awk '/pause:/{print $3; exit}')\" | cut -d' ' -f1)",
    ),
    ("probe pods", "pause"),
)
# verify must name these, and its next steps must repair them.
REPAIRED = ((WRONG_SERVER,), (WRONG_ADDRESS, LOST_TRAFFIC), (NO_SANDBOX, DEAD_API))
# One incident needs load balancers, and the repair of another is a reboot, which would undo the differences.
KNOWN = [fault for fault in incidents.FAULTS if fault.undo and "lb1" not in fault.inject[0][0]]
_NAMES = ", ".join(difference.name for difference in DIFFERENCES)
SETUP = f"Three control planes and two workers with local proxies, and these differences: {_NAMES}."


def install(site: Site) -> str:
    shutil.rmtree(site.inventory, ignore_errors=True)
    site.cluster.recreate()
    nodes.recreate(site.settings, ["w1"], "bookworm")
    inventory.write(site.settings, site.inventory, {"kube_vip": "", "kube_local_proxy": True})
    addons.prepare(site.settings, ["metallb"], [site.version], site.inventory, {})
    run = site.play("site.yml")
    if problem := problem_of(run):
        return problem
    diagnosis.run_scripts(site, [script for difference in DIFFERENCES for script in difference.create])
    run = site.play(diagnosis.VERIFY)
    return problem_of(run) or harmful_advice(run.verify["rows"])


def only_harmless(site: Site, faults: Sequence[Fault]) -> str:
    """The cause may stay unknown."""
    diagnosis.run_scripts(site, [script for fault in faults for script in fault.inject])
    try:
        time.sleep(max(fault.seconds for fault in faults))
        report = diagnosis.report_of(site, faults)
    finally:
        diagnosis.run_scripts(site, [script for fault in faults for script in fault.undo])
    note = "cause not named first" if diagnosis.misdiagnosis(faults, report) else "cause named"
    problem = harmful_advice(report) if diagnosis.causes_of(report, "fail") else "verify passed"
    problem = problem or diagnosis.recovered(site)
    return Failed(problem, note) if problem else Passed(note)


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    # Other campaigns in this lab must not find the add-on in their inventory.
    site.cluster.work /= "deliberate"
    site.minutes, site.programs = operations.MINUTES, str(cilium.helm(site.settings.cache))
    steps: numbered_steps.Steps = [
        *deliberate_answers.steps(site),
        *(
            (diagnosis.title(faults), partial(diagnosis.try_faults, site, faults, harmful_advice))
            for faults in REPAIRED
        ),
        *((diagnosis.title([fault]), partial(only_harmless, site, [fault])) for fault in KNOWN),
    ]
    return diagnosis.run_steps(site, steps, only, reuse=reuse, first=install)

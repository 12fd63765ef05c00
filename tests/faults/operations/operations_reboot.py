# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patch and reboot every machine under the prober, killed halfway. Then shut the cluster down and start it."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.power.record import PATH
from lab import nodes, vm
from lab.errors import LabError
from lab.podman import containers, inside
from lab.shell import parallel, wait_for
from tests.e2e.support import Site
from tests.e2e.upgrading import GENTLY
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import Passed, StepAction, problem_of

REBOOT = "playbooks/reboot.yml"
QUICKLY = (*GENTLY, "-e", "reboot_stable_seconds=3", "-e", "roll_batch=50%")
# The run is killed while the third machine is down.
HALFWAY = Point("during a reboot", r"TASK \[service \| await_machine \| Wait until the machine is back", 3, nth=3)
# Ten probes a second, each with a TLS handshake, overload a seven-node lab on two cores.
GAP_SECONDS, RATE = 1.0, 3.0
BOOTS = "/var/lib/lab-boots"
COUNT_BOOTS = f"""
printf '[Service]\\nExecStart=sh -c "echo >>{BOOTS}"\\n[Install]\\nWantedBy=multi-user.target\\n' \\
  >/etc/systemd/system/lab-boots.service
systemctl --quiet enable lab-boots.service
: >{BOOTS}
"""
# Version 1 of two packages is installed, and a local repository offers version 2.
OFFER_UPDATES = """
set -e
mkdir -p /srv/updates && cd /srv/updates && : >Packages
for version in 1 2; do for name in lab-patch cri-tools; do
  mkdir -p build/DEBIAN
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: lab\\nDescription: test\\n' $name $version \\
    >build/DEBIAN/control
  printf '#!/bin/sh\\n[ %s = 1 ] || touch /run/reboot-required\\n' $version >build/DEBIAN/postinst
  chmod 755 build/DEBIAN build/DEBIAN/postinst
  file=$name-$version.deb
  dpkg-deb --build build $file
  { cat build/DEBIAN/control; echo "Filename: ./$file"; echo "Size: $(stat -c %s $file)"
    echo "SHA256: $(sha256sum <$file | cut -c1-64)"; echo; } >>Packages
done; done
dpkg --install ./*-1.deb
echo 'deb [trusted=yes] file:/srv/updates ./' >sources.list
printf 'Dir::Etc::SourceList "%s";\\nDir::Etc::SourceParts "-";\\nAPT::Get::List-Cleanup "false";\\n' \\
  $PWD/sources.list >/etc/apt/apt.conf.d/99lab-updates
"""
REMOVE_UPDATES = "rm -rf /srv/updates /etc/apt/apt.conf.d/99lab-updates; dpkg --purge lab-patch cri-tools"


def machines(site: Site) -> list[str]:
    return [name for name, container in containers(site.settings).items() if container.node.group]


def on_each(site: Site, script: str) -> dict[str, str]:
    names = machines(site)
    return dict(zip(names, parallel(partial(inside, site.settings, script=script), names), strict=True))


def prepare(site: Site) -> None:
    nodes.allow_reboots(site.settings, machines(site))
    on_each(site, COUNT_BOOTS)


def cordoned(site: Site) -> list[str]:
    items = site.get("nodes")["items"]
    return sorted(node["metadata"]["name"] for node in items if node["spec"].get("unschedulable"))


def leftovers(site: Site, booted: list[str], *, still_cordoned: tuple[str, ...] = ()) -> str:
    """Check that exactly these machines booted, once each, and that the run left nothing behind."""
    boots = on_each(site, f"wc -l <{BOOTS}")
    problems = [f"{name} booted {count} times" for name, count in boots.items() if int(count) != (name in booted)]
    problems += [f"{name} has a record" for name, text in on_each(site, f"cat {PATH} || true").items() if text]
    problems += [f"cordoned: {found}"] if (found := tuple(cordoned(site))) != still_cordoned else []
    return "; ".join(problems)


def have_booted(site: Site, count: int) -> bool:
    """Count the boots, because a machine still reports "running" while the kubelet delays its shutdown."""
    try:
        boots = on_each(site, f"wc -l <{BOOTS}")
        states = on_each(site, "systemctl is-system-running || true")
    except LabError:
        return False
    return sum(map(int, boots.values())) >= count and set(states.values()) <= {"running", "degraded"}


def killed_and_resumed(site: Site, only: Sequence[str] = ()) -> str:
    """Reboot these machines, or all of them."""
    prepare(site)
    names = list(only) or machines(site)
    options = (*QUICKLY, "-e", f"nodes={','.join(only)}") if only else QUICKLY

    def work() -> str:
        point = replace(HALFWAY, nth=1) if only else HALFWAY
        interrupt(site, REBOOT, point, *options)
        wait_for("the rebooting machine", partial(have_booted, site, point.nth), 2 * vm.BOOT_TIMEOUT, pause=3)
        return problem_of(site.play(REBOOT, *options)) or leftovers(site, names) or Passed(f"{len(names)} rebooted")

    return probed(site, work, RATE, GAP_SECONDS, admin_conf(site))


def patch(site: Site) -> str:
    """Only a machine whose updates need it is rebooted, and a Kubernetes package keeps its version."""
    prepare(site)
    name = "lb1"
    inside(site.settings, name, OFFER_UPDATES)
    options = ("-e", f"nodes={name} reboot_upgrade_packages=true reboot_only_if_needed=true", *QUICKLY)
    try:
        run = site.play(REBOOT, *options, "-e", "verify_probe_pods=false")
        versions = inside(site.settings, name, "dpkg-query --show lab-patch cri-tools").split()
        again = site.play(REBOOT, *options)
    finally:
        inside(site.settings, name, REMOVE_UPDATES, check=False)
    problems = [
        problem_of(run) or again.problem() or leftovers(site, [name]),
        f"installed: {versions}" if versions != ["cri-tools", "1", "lab-patch", "2"] else "",
        f"the second run changed {again.changed()}" if not again.status and again.changed() else "",
    ]
    return "; ".join(filter(None, problems))


def power_cycle(site: Site) -> str:
    """A cordon that the operator has set survives, and so does the last write."""
    prepare(site)
    names, own = machines(site), site.admin
    site.kubectl("cordon", own)
    site.kubectl("create", "configmap", "before-shutdown")
    began = time.monotonic()
    down = site.play("shutdown", "-e", "confirm=kubernetes")
    if down.status:
        return down.problem()
    wait_for("the power-off", lambda: not any(containers(site.settings)[name].running for name in names), 300, pause=3)
    stopped = time.monotonic()
    nodes.power_on(site.settings, names)
    up = site.play("startup")
    note = f"off after {stopped - began:.0f} s; verified {time.monotonic() - stopped:.0f} s after power-on"
    if problem := problem_of(up) or leftovers(site, names, still_cordoned=(own,)):
        return problem
    site.kubectl("uncordon", own)
    site.kubectl("delete", "configmap", "before-shutdown")
    return Passed(note)


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("`reboot` of all machines, killed halfway and resumed", partial(killed_and_resumed, site)),
        ("`reboot` upgrades OS packages and keeps those of Kubernetes", partial(patch, site)),
        ("`shutdown` and `startup` keep the operator's cordon", partial(power_cycle, site)),
    ]

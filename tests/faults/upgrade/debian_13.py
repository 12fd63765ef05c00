# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's own maintenance under the prober: a task file with `maintain`, then Debian 12 to 13 with `reboot`.

Each run fails on one machine and is resumed. The control planes are also the load balancers, so a machine has to give
up everything at once. With --keep and --points, the campaign resumes at any step.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release import debian_upgrade
from bench.probing import RATE
from lab import debian_mirror, faults
from lab.podman import inside
from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY
from tests.faults.operations.operations_reboot import BOOTS, cordoned, leftovers, on_each, prepare
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.prober import probed
from tests.faults.support.steps import problem_of

CONTROL_PLANES, WORKER = ("cp1", "cp2", "cp3"), "w1"
MACHINES = (*CONTROL_PLANES, WORKER)
# The default for load balancers on the control planes.
VIP_PORT = 8443
GAP_SECONDS, MINUTES = 1.0, 60
TASKS = Path(__file__).with_name("debian_13_tasks.yml")
MIRROR = f"file:{debian_mirror.PLACE}"
# Another vendor's repository, with a suite of the same name.
VENDOR = "deb [trusted=yes] file:/srv/vendor bookworm main"
CONFIGURE = f"""
set -e
mkdir -p /srv/vendor/dists/bookworm/main/binary-amd64 && cd /srv/vendor/dists/bookworm
: >main/binary-amd64/Packages
printf 'Origin: Vendor\\nCodename: bookworm\\nDate: %s\\nSHA256:\\n %s 0 main/binary-amd64/Packages\\n' \\
  "$(date -Ru)" "$(sha256sum </dev/null | cut -c1-64)" >Release
echo '{VENDOR}' >/etc/apt/sources.list.d/vendor.list
echo 'net.ipv4.tcp_keepalive_time = 777' >>/etc/sysctl.conf
"""
SOURCES = {
    "/etc/apt/sources.list": f"deb [trusted=yes] {MIRROR} bookworm main",
    "/etc/apt/sources.list.d/debian.sources": (
        f"Types: deb\nURIs: {MIRROR}\nSuites: bookworm\nComponents: main\nTrusted: yes"
    ),
}
# base-files is among the first packages, so the unit is killed in the middle of the upgrade.
KILL_HALFWAY = """
systemd-run --quiet sh -c 'until grep -qs trixie /etc/os-release; do sleep 0.2; done
  systemctl kill --signal=KILL {unit} && touch /var/lib/lab-killed'
"""
KEPT = "cat /etc/apt/sources.list.d/vendor.list /etc/haproxy/haproxy.cfg /etc/keepalived/keepalived.conf 2>&1 || true"
UPGRADED = f"""
. /etc/os-release; echo "Debian $VERSION_ID"
python3 -c 'import sys; print("Python %d.%d" % sys.version_info[:2])'
sysctl -n net.ipv4.tcp_keepalive_time
dpkg --audit
ls /var/lib/lab-killed {debian_upgrade.FOLDER} 2>/dev/null || true
"""
SETUP = "3 control planes that are also the load balancers, and 1 worker. Containers have no kernel to upgrade."


def install(site: Site) -> str:
    site.cluster.recreate("bookworm")
    hosts = site.inventory / "hosts.yml"
    content = yaml.safe_load(hosts.read_text(encoding="utf-8"))
    content["all"]["children"]["kube_lb"] = {"children": {"kube_control_plane": None}}
    # Without the recommended ansible.cfg, Ansible discovers /usr/bin/python3.11.
    content["all"]["vars"]["ansible_python_interpreter"] = "auto_silent"
    hosts.write_text(yaml.safe_dump(content, sort_keys=False), encoding="utf-8")
    debian_mirror.offer(site.settings, MACHINES)
    on_each(site, CONFIGURE)
    for number, name in enumerate(MACHINES):
        path, text = list(SOURCES.items())[number % len(SOURCES)]
        inside(site.settings, name, f"echo '{text}' >{path}")
    return problem_of(play(site, "site"))


def play(site: Site, playbook: str, *arguments: str) -> Run:
    return site.play(playbook, *GENTLY, *arguments)


def stopped_at(site: Site, run: Run, name: str) -> str:
    if f"roll_drained_tasks did not finish on {name}" not in run.text or not run.status:
        return f"the run did not stop at {name}: {run.problem()}"
    return "" if cordoned(site) == [name] else f"cordoned after the failure on {name}: {cordoned(site)}"


def under_prober(site: Site, work: Callable[[Site], str]) -> str:
    prepare(site)
    return probed(site, partial(work, site), RATE, GAP_SECONDS)


def maintain(site: Site) -> str:
    """The task file fails on the second control plane, whichever that is."""
    visits = site.work / "visits"
    visits.write_text("", encoding="utf-8")
    options = ("-e", json.dumps({"roll_drained_tasks": str(TASKS), "visits_file": str(visits)}))
    failed = play(site, "maintain", *options)
    first = visits.read_text(encoding="utf-8").split()
    if len(first) != 2:
        return f"the tasks ran on {first}: {failed.problem()}"
    if problem := stopped_at(site, failed, first[1]) or problem_of(play(site, "maintain", *options)):
        return problem
    seen = visits.read_text(encoding="utf-8").split()
    is_resumed = seen[2] == first[1] and sorted(seen) == sorted([*MACHINES, first[1]])
    return leftovers(site, []) if is_resumed else f"the tasks ran on {seen}"


def upgrade(site: Site) -> str:
    """The control planes lose their SSH connections during the upgrade. On the worker, apt itself is killed."""
    before = on_each(site, KEPT)
    for name in MACHINES:
        inside(site.settings, name, KILL_HALFWAY.format(unit=debian_upgrade.UNIT if name == WORKER else "ssh"))
    options = ("-e", "roll_drained_tasks=quorum.kubeadm.debian_13")
    if problem := stopped_at(site, play(site, "reboot", *options), WORKER):
        return problem
    if (boots := inside(site.settings, WORKER, f"wc -l <{BOOTS}")) != "0":
        return f"{WORKER} booted {boots} times after its upgrade had failed"
    problems = [problem_of(play(site, "reboot", *options)) or leftovers(site, list(MACHINES))]
    problems += [f"a file has changed on {name}" for name, text in on_each(site, KEPT).items() if text != before[name]]
    expected = ["Debian 13", "Python 3.13", "777", "/var/lib/lab-killed"]
    problems += [f"{name}: {text}" for name, text in on_each(site, UPGRADED).items() if text.splitlines() != expected]
    return "; ".join(filter(None, problems))


def converged(site: Site) -> str:
    """Debian 13's keepalived can check HAProxy more often than once a second, and `site` makes use of that."""
    expected = {name: text.replace("interval 1\n", "interval 0.3\n") for name, text in on_each(site, KEPT).items()}
    run = play(site, "site")
    if others := [task for task in run.changed_tasks() if "kube_lb" not in task]:
        return f"changed: {others}"
    problems = [problem_of(run) or problem_of(play(site, "site"), unchanged=True)]
    problems += [f"unexpected files on {name}" for name, text in on_each(site, KEPT).items() if text != expected[name]]
    return "; ".join(filter(None, problems))


def take_over(site: Site) -> str:
    first = site.cluster.vip_holders(CONTROL_PLANES)
    if len(first) != 1:
        return f"the VIP is on {first}"
    faults.kill(site.settings, first)
    wait_for("another machine at the VIP", lambda: site.cluster.vip_answers(VIP_PORT, 0.3), 30, pause=0.1)
    second = site.cluster.vip_holders(CONTROL_PLANES)
    faults.start(site.settings, first)
    return "" if len(second) == 1 and second != first else f"the VIP is on {second}"


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.minutes = MINUTES
    steps: numbered_steps.Steps = [
        ("`site` installs the cluster on Debian 12", partial(install, site)),
        ("`maintain` restarts services, fails on a control plane and resumes", partial(under_prober, site, maintain)),
        ("`reboot` upgrades to Debian 13, fails on the worker and resumes", partial(under_prober, site, upgrade)),
        ("`site` then changes only the interval of keepalived's check", partial(under_prober, site, converged)),
        ("the machine with the VIP loses power, and another one responds", partial(take_over, site)),
        ("`verify` passes once it is back", lambda: problem_of(play(site, "verify"))),
    ]
    return numbered_steps.run(site, {1: steps}, only)

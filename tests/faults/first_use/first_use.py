# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new user's first hour: the README's commands and the manual's numbered steps, read from their text.

With --keep, it can resume at any step. Steps 3 to 6 need the cluster of step 2, steps 10 to 12 that of step 9, and the
others start afresh. Step 4 also runs after step 11:

    python3 -m tests.faults first-use --keep --points 2-3

.build/logs/first-use.log has the progress, and first-use-NN.log the commands of each step with their output.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from lab.podman import containers, inside
from lab.quick_start import container_settings
from lab.releases import RELINKED
from tests import quick_start
from tests.e2e.support import Run, Site
from tests.faults.first_use import first_use_init, first_use_runbooks, first_use_tasks
from tests.faults.first_use.first_use_lab import (
    INVENTORY,
    OVERRIDES,
    USER,
    FirstUseLab,
    failure,
    warnings_problem,
)
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Failed, Passed, require
from tests.lanes import KUBE_VERSION

NAME = "first-use"
MACHINES = ("cp1", "cp2", "cp3")
ON_EXISTING_CLUSTER = (*range(3, 7), *range(10, 13))
BACKUP_TIMER = "quorum-kubeadm-etcd-backup.timer"
TIMERS = (BACKUP_TIMER, "quorum-kubeadm-certificates.timer")
TEST_TOOLS = {"ansible-lint", "hypothesis", "kubernetes", "molecule", "mypy", "pytest", "ruff"}
SSH_COMMAND = re.compile(r" (ssh .* get nodes)$", re.MULTILINE)
READY_ROW = re.compile(r"^(\S+) +Ready ", re.MULTILINE)
UNCHANGED = re.compile(r"Finished: \d+ hosts?; no changes$", re.MULTILINE)
PACKAGE = "strace"
HAND_WRITTEN = """\
[kube_control_plane]
{plane}

[kube_node]
{plane}
{worker} kube_node_taints='["dedicated=gpu:NoSchedule"]'

[all:vars]
ansible_user={user}
ansible_become=true
kube_version=v{version}
kube_local_proxy=true
etcd_backup_enabled=true
etcd_backup_interval_hours=24
kube_host_extra_packages=["{package}"]
"""
_OVERRIDDEN = ", ".join(f"`{name}`" for name in container_settings())
SETUP = (
    "An ordinary user with an empty home directory runs the commands from the pages' text, with DNS names in place "
    "of the example addresses. The machines are Debian containers that refuse root, and host keys are checked. "
    "The machines resolve upstream's names to the lab's mock, trust its CA, and have a local Debian repository. "
    "The host forwards none of their traffic out of the lab. The tutorial's images are imported into them, and its "
    "manifests are put into the controller's cache. Pebble stands in for Let's Encrypt. "
    f"One file, `{OVERRIDES}`, is added to the inventory directory. It sets `kube_source_key_fingerprint` and "
    f"`kube_source_checksums` for the mock, and these variables for containers: {_OVERRIDDEN}, and "
    "`kube_host_swap: keep` if the lab's host has swap. `init` runs before that, so it reports the findings that "
    "these variables resolve."
)


def install_tools(lab: FirstUseLab) -> None:
    lab.shell(quick_start.read().install)
    listing = lab.shell("python -m pip list --format json --disable-pip-version-check").text
    installed = {row["name"].lower() for row in json.loads(listing)}
    require("ansible-core" in installed, "the environment is not active")
    require(not installed & TEST_TOOLS, f"test tools were installed: {sorted(installed & TEST_TOOLS)}")


def listing_problem(lab: FirstUseLab, command: str, nodes: Collection[str]) -> str:
    ended = lab.shell(command, check=False)
    ready = sorted(READY_ROW.findall(ended.text))
    return failure(command, ended) or ("" if ready == sorted(nodes) else f"`{command}` lists {ready} as Ready")


def closing_problems(lab: FirstUseLab, site: Run, nodes: Collection[str], *, resumes: bool) -> Iterator[str]:
    """Follow the closing message, first without kubectl on the controller. It is shorter if no machine has joined."""
    kubectl, ssh = quick_start.read().kubectl, SSH_COMMAND.search(site.text)
    yield listing_problem(lab, ssh[1], nodes) if ssh else "site has printed no ssh command"
    yield "" if resumes or kubectl in map(str.strip, site.text.splitlines()) else f"site has not printed `{kubectl}`"
    lab.provide_kubectl()
    yield listing_problem(lab, kubectl, nodes)


def rerun_problems(lab: FirstUseLab) -> Iterator[str]:
    command, before = quick_start.read().site, lab.site.cluster.processes()
    again = lab.shell(command, check=False)
    yield failure(command, again) or warnings_problem(again)
    yield "" if UNCHANGED.search(again.text) else f"the second site ends with {again.text.strip().splitlines()[-1]!r}"
    yield "" if lab.site.cluster.processes() == before else "the second site has restarted a process"


def build(
    lab: FirstUseLab, nodes: Mapping[str, str], set_up: Callable[[], None], check: Callable[[], Iterator[str]]
) -> str:
    """Run `site` on fresh machines, or on those of a failed attempt. Reports all problems, because a retry is slow.

    nodes: the Node name of each machine. set_up: installs the collection, and writes the inventory.
    """
    unfinished = lab.work / "unfinished"

    def identity() -> str:
        return " ".join([str(lab.number), *(one.identifier for one in containers(lab.site.settings).values())])

    lab.site.cluster.names = list(nodes)
    resumes = unfinished.exists() and unfinished.read_text(encoding="utf-8") == identity()
    if resumes:
        lab.update_collection()
        lab.controller.withdraw("kubectl")
    else:
        lab.start_again(list(nodes))
        set_up()
        lab.add_overrides()
        unfinished.write_text(identity(), encoding="utf-8")
    command, began = quick_start.read().site, time.monotonic()
    site = lab.shell(command, check=False)
    require(not site.status, failure(command, site))
    note = "`site` continued a failed attempt" if resumes else f"`site` took {time.monotonic() - began:.0f} s"
    problems = [warnings_problem(site), *closing_problems(lab, site, nodes.values(), resumes=resumes)]
    problems += [*check(), *rerun_problems(lab)]
    if any(problems):
        return Failed("; ".join(filter(None, problems)), note)
    unfinished.unlink()
    return Passed(note)


def init_from_archive(lab: FirstUseLab, start: quick_start.QuickStart, names: Sequence[str]) -> None:
    """Follow the README until the inventory exists."""
    lab.deliver_archive()
    lab.shell(start.unpack)
    install_tools(lab)
    first_use_init.accept_printed_keys(lab, start.init, names)
    require(start.site in lab.shell(start.init).text, f"init has not printed `{start.site}`")


def follow_readme(lab: FirstUseLab, names: Sequence[str], older_version: str = "") -> str:
    start = quick_start.read([lab.dns_name(name) for name in names])
    if older_version:
        lab.site.version = older_version
        start = replace(start, init=f"{start.init} -e kube_version={older_version}")
    set_up = partial(init_from_archive, lab, start, names)

    def check() -> Iterator[str]:
        for name in names:
            states = inside(lab.site.settings, name, f"systemctl is-active {' '.join(TIMERS)}", check=False).split()
            yield "" if states == ["active"] * len(TIMERS) else f"on {name}, {' and '.join(TIMERS)} are {states}"

    return build(lab, {name: name for name in names}, set_up, check)


def write_inventory_by_hand(lab: FirstUseLab) -> str:
    plane, worker = lab.address("cp1"), lab.dns_name("w1")

    def set_up() -> None:
        lab.deliver_checkout()
        install_tools(lab)
        lab.accept_host_keys(["cp1", "w1"])
        text = HAND_WRITTEN.format(plane=plane, worker=worker, user=USER, version=lab.site.version, package=PACKAGE)
        lab.controller.write(f"{INVENTORY}/hosts", text)

    def check() -> Iterator[str]:
        node = lab.nodes()[worker]
        taints, addresses = node["spec"].get("taints"), [row["address"] for row in node["status"]["addresses"]]
        wanted = [{"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}]
        yield "" if taints == wanted else f"{worker} has the taints {taints}"
        yield "" if lab.address("w1") in addresses else f"{worker} has the addresses {addresses}"
        timer = lab.site.on("cp1", "systemctl", "show", "-p", "ActiveState,TimersCalendar", BACKUP_TIMER)
        is_daily = "OnCalendar=*-*-* 00:00:00 UTC" in timer and "ActiveState=active" in timer
        yield "" if is_daily else f"the backup is not daily: {' '.join(timer.split())}"
        for name in ("cp1", "w1"):
            yield (
                ""
                if inside(lab.site.settings, name, f"command -v {PACKAGE}", check=False)
                else f"{name} lacks {PACKAGE}"
            )

    return build(lab, {"cp1": plane, "w1": worker}, set_up, check)


def groups(lab: FirstUseLab) -> dict[int, Steps]:
    return {
        1: [
            (
                "`init` outside a checkout: SSH aliases, an unreachable machine, two interfaces, overlapping routes",
                partial(first_use_init.in_own_project, lab, MACHINES),
            ),
            ("the README on three machines, from the archive", partial(follow_readme, lab, MACHINES)),
            (
                "`init` overwrites nothing, and points to `adopt`",
                partial(first_use_init.on_running_cluster, lab, MACHINES),
            ),
        ],
        4: first_use_runbooks.steps(lab),
        7: [
            ("the README on one machine, from the archive", partial(follow_readme, lab, MACHINES[:1])),
            ("a hand-written INI inventory, from a checkout", partial(write_inventory_by_hand, lab)),
        ],
        9: [
            ("the README with the previous patch release", partial(follow_readme, lab, MACHINES, RELINKED)),
            *first_use_tasks.steps(lab),
        ],
    }


def new_lab(site: Site) -> FirstUseLab:
    # A lab for monitors has the package repository.
    lab = FirstUseLab(Site(replace(site.settings, monitored=True, isolated=True), MACHINES, site.work), NAME)
    # All steps use the same mock upstream, because another one would have another signing key.
    lab.site.releases = (RELINKED, KUBE_VERSION)
    return lab


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    lab = new_lab(site)
    if min(only, default=0) in ON_EXISTING_CLUSTER:
        lab.update_collection()
    return lab.rows(groups(lab), only)


def https_rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """A part of the campaign `supplied`, because it needs cert-manager's chart and images."""
    lab = new_lab(site)
    if min(only, default=1) > 1:
        lab.update_collection()
    steps = [
        ("the README on three machines", partial(follow_readme, lab, MACHINES)),
        ("applications.md: the first application", partial(first_use_runbooks.first_application, lab)),
        ("applications.md: it gets a TLS certificate", partial(first_use_tasks.add_https, lab)),
    ]
    return lab.rows({1: steps}, only)

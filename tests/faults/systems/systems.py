# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patches, and the systems that users run beside the lab's defaults.

Steps 1, 11, 15, 21 and 31 each start a new cluster. With --keep, the others resume on the previous step's:

    python3 -m tests.faults systems --keep --points 1-4

.build/logs/systems.log has the progress, and systems-NN.log the commands of each step with their output.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial

from lab import sid
from lab.debian import SUITES
from lab.podman import inside
from lab.quick_start import container_settings
from lab.releases import RELINKED
from tests import quick_start
from tests.e2e.support import Site
from tests.faults.first_use import first_use, quick_start_campaign
from tests.faults.first_use.first_use_controller import HOME
from tests.faults.first_use.first_use_lab import USER
from tests.faults.first_use.quick_start_lab import QuickStartLab, playbook
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import require
from tests.faults.systems import systems_patches as patches
from tests.faults.systems import systems_vms
from tests.lanes import KUBE_VERSION

NAME = "systems"
MACHINES, WITH_WORKER = ("cp1",), ("cp1", "w1")
PYTHON, NEWEST_ANSIBLE = "3.14", "[core 2.22."
PROXY_CONFIG = "kube_control_plane_kube_proxy_config"
# A command on the machine, and what its first line must contain.
USERLAND = {
    "sudo --version": "sudo-rs",
    "ls --version": "uutils",
    "python3 --version": "Python 3.14",
    "apt-get --version": "apt 3.3",
    "haproxy -v": "version 3.2",
}
Action = Callable[[QuickStartLab], None]
SETUP = (
    f"Steps 1 to 15 have the controller of `first-use` and its mock upstream, and up to 12 also Python {PYTHON}. "
    "The machines of steps 1 to 9 run Debian unstable with sudo-rs, Rust coreutils and Debian 13's systemd. They "
    "are not Ubuntu. kubectl's gaps are measured as in `quick-start`. Steps 21 to 23 use one VM. In steps 31 and "
    "32, QEMU emulates the arm64 worker."
)


def follow_readme(lab: QuickStartLab, machines: Sequence[str], **settings: object) -> str:
    """Build a cluster of the previous patch release, and return what `site` has printed."""
    start = quick_start.read([lab.address(name) for name in machines[:1]])
    lab.start_again(machines)
    lab.controller.provide_python(PYTHON)
    addresses = ",".join(map(lab.address, machines))
    init = f"{start.init.replace(lab.address(machines[0]), addresses)} -e kube_version={RELINKED}"
    first_use.init_from_archive(lab, replace(start, init=init), machines)
    lab.add_overrides()
    # As with the real upstream, a file that the collection does not pin is verified with its checksum file.
    lab.set_variables(kube_source_checksums=lab.upstream.checksums, **settings)
    lab.provide_kubectl()
    output = lab.run(start.site).text
    lab.check_cluster()
    return output


def check_nftables_mode(lab: QuickStartLab) -> None:
    for machine in map(lab.machine, lab.hosts()):
        rules = inside(lab.site.settings, machine, "nft list tables; iptables-save")
        require("table ip kube-proxy" in rules and "KUBE-SVC" not in rules, f"{machine} is not in nftables mode")


def install_on_sid(lab: QuickStartLab) -> None:
    proxy = {**container_settings()[PROXY_CONFIG], "mode": "nftables"}
    output = follow_readme(lab, MACHINES, kube_flannel_version=patches.OLDER["flannel"], **{PROXY_CONFIG: proxy})
    lab.expect("checksum" not in output, "site has warned about a checksum")
    check_nftables_mode(lab)
    found = {command: inside(lab.site.settings, "cp1", f"{command} 2>&1").splitlines()[0] for command in USERLAND}
    require(all(USERLAND[command] in line for command, line in found.items()), f"the machine has {found}")
    ansible = lab.shell("ansible --version").text.splitlines()[0]
    require(NEWEST_ANSIBLE in ansible, f"make install has chosen {ansible}")
    lab.note(", ".join([ansible, *(" ".join(line.split()[:4]) for line in found.values())]))


def upgrade(lab: QuickStartLab) -> None:
    lab.set_variables(kube_version=KUBE_VERSION)
    lab.run(playbook("upgrade", "allow_downtime=true"))
    lab.check_kubelets(KUBE_VERSION)


def packaged_kubelets(lab: QuickStartLab) -> set[str]:
    query = "dpkg-query --show --showformat='${Version}' kubelet"
    found = [inside(lab.site.settings, lab.machine(host), query, check=False) for host in lab.hosts()]
    return {version.partition("-")[0] for version in found if version}


def upgrade_packages(lab: QuickStartLab) -> None:
    upgrade(lab)
    require(packaged_kubelets(lab) == {KUBE_VERSION}, f"the packages have {packaged_kubelets(lab)}")
    check_nftables_mode(lab)


def without_packages(action: Action, lab: QuickStartLab) -> None:
    action(lab)
    asked = [request for request in lab.upstream.requests() if "pkgs.k8s.io" in request]
    require(not asked and not packaged_kubelets(lab), f"the package repository was used: {asked[:1]}")


def install_binaries(lab: QuickStartLab) -> None:
    follow_readme(lab, WITH_WORKER, kube_source_packages=False)


def run_workflow_script(lab: QuickStartLab) -> None:
    lab.start_again(MACHINES)
    lab.deliver_checkout()
    lab.accept_host_keys(MACHINES)
    lab.provide_kubectl()
    added = f"{HOME}/added"
    lab.add_overrides(added)
    files = [f"--inventory-file {added}/{path.name}" for path in lab.controller.path(added).iterdir()]
    output = lab.shell(f"python3 -m maintenance.quick_start {lab.address('cp1')} {USER} {' '.join(files)}").text
    require(first_use.READY_ROW.findall(output) == ["cp1"], "the script's kubectl has not listed the node as Ready")


def groups(lab: QuickStartLab) -> dict[int, Steps]:
    def on(suite: str, *steps: tuple[str, Action]) -> Steps:
        def run(action: Action) -> str:
            lab.suite = suite
            return lab.step(action)

        return [(name, partial(run, action)) for name, action in steps]

    return {
        1: on(
            sid.SUITE,
            ("the README on one machine, with kube-proxy in nftables mode", install_on_sid),
            ("`upgrade` from packages", upgrade_packages),
            ("`add_nodes`: three control plane nodes", quick_start_campaign.grow),
            ("`replace_node` of a running control plane node", quick_start_campaign.replace_current_host),
            ("`status` names the newer patches of runc, etcd and flannel", patches.status_before),
            ("`upgrade` patches etcd alone, and `status` no longer names it", patches.patch_etcd),
            ("the manual's scheduled job patches flannel, and reboots the one node that needs it", patches.run_job),
            ("with the older versions in the inventory, no playbook goes back", patches.never_goes_back),
            ("`upgrade_containerd` patches runc alone, and no later run undoes it", patches.patch_runc),
        ),
        11: on(
            SUITES[0],
            ("`site` with `kube_source_packages: false`", partial(without_packages, install_binaries)),
            ("`upgrade` of that cluster", partial(without_packages, upgrade)),
        ),
        15: on(SUITES[0], ("the script of the workflow for hosted runners", run_workflow_script)),
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    # A lab for monitors has the package repository.
    settings = replace(site.settings, monitored=True, isolated=True)
    lab = QuickStartLab(Site(settings, MACHINES, site.work, RELINKED), NAME)
    vm_groups = systems_vms.groups(site)
    if min(only, default=1) < min(vm_groups):
        lab.site.releases += (patches.publish(settings.cache),)
    # The steps on VMs have this version. The others read theirs from the inventory.
    lab.site.version = KUBE_VERSION
    if min(only, default=1) in (*range(2, 10), 12):
        lab.update_collection()
    return lab.rows({**groups(lab), **vm_groups}, only, continues_after=lab.completed)

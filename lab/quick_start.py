# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's quick start in the lab: three machines, and an inventory that the `init` playbook writes."""

from __future__ import annotations

import json
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from lab import inventory, nodes, sshkey, version
from lab.errors import LabError
from lab.podman import containers
from lab.settings import CHECKOUT, Settings
from lab.shell import run, say, step

MACHINES = ("cp1", "cp2", "cp3")
# The only file that the lab adds to those of init.
OVERRIDES = "containers.json"
# These settings of inventories/lab are conveniences, or belong to Cilium.
NOT_NEEDED = ("ansible_ssh_common_args", "kube_source", "kube_cni_cilium_values", "kube_host_swap")
INIT_SECONDS = 600


def directory(settings: Settings) -> Path:
    """The inventory of `make lab QUICK_START=1`. The Makefile uses it as long as it exists."""
    return CHECKOUT / ".build" / "quick-start" / settings.name


def lab_variables() -> dict[str, Any]:
    """The group_vars of inventories/lab."""
    return dict(yaml.safe_load((inventory.GROUP_VARS / "all.yml").read_text(encoding="utf-8")))


def container_settings() -> dict[str, Any]:
    """The variables without which Kubernetes does not start in a container."""
    return {name: value for name, value in lab_variables().items() if name not in NOT_NEEDED}


def init(settings: Settings, target: Path, kube_version: str, *login: str, addresses: str = "") -> str:
    """Run `init` on these addresses or the three machines, and return its output. login: further options."""
    addresses = addresses or ",".join(settings.node(name).address for name in MACHINES)
    # swapoff in a container would turn off this machine's swap. OVERRIDES could not undo init's choice in group_vars.
    given = {"init_dir": str(target), "kube_version": kube_version, "kube_host_swap": "keep"}
    argv: list[str | Path] = [
        Path(sys.executable).with_name("ansible-playbook"),
        "quorum.kubeadm.init",
        "-i",
        addresses,
    ]
    argv += ["--private-key", sshkey.ensure(settings), f"--ssh-common-args={inventory.SSH_ARGS}", *login]
    # A shared connection would outlive these machines, and delay the login to the next ones at their addresses.
    env = {"ANSIBLE_SSH_ARGS": "-o ControlPath=none"}
    return run([*argv, "-e", json.dumps(given)], cwd=CHECKOUT, env=env, stdin=b"", timeout=INIT_SECONDS).stdout


def write_overrides(target: Path, variables: Mapping[str, object]) -> None:
    """Add OVERRIDES to an inventory directory."""
    inventory.write_variables(target / OVERRIDES, variables)


def up(settings: Settings, kube_version: str) -> None:
    """Start the three machines, and write their inventory unless it exists. They install from the lab's bundles."""
    target = directory(settings)
    nodes.up(settings, MACHINES)
    if target.exists():
        version.record(target, kube_version)
    else:
        with step("init"):
            say(init(settings, target, kube_version, "--user", "root"))
        say(f"The lab adds {OVERRIDES} to this inventory. It resolves init's findings about containers.")
    write_overrides(target, lab_variables())


def require_no_other_lab(settings: Settings) -> None:
    """Refuse a lab with other nodes, unless they were added to the quick start's."""
    others = [name for name, one in containers(settings).items() if one.node.group and name not in MACHINES]
    if others and not directory(settings).exists():
        raise LabError(
            f"The lab {settings.name!r} is not the quick start's: it also has {', '.join(others)}.",
            "Run `make lab-down` and then this command again, or choose another LAB_NAME",
        )

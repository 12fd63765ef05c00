"""Provides the machines for a Molecule scenario: a dedicated lab, its inventory and an ssh config for testinfra.

From the dependency step: python3 -m tests.scenario build SCENARIO
From molecule/shared/*.yml: python3 -m tests.scenario up|down
From the test runner, which removes the lab before and after: python3 -m tests.scenario test SCENARIO
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from lab import settings as lab_settings
from lab import sshkey
from lab.releases import DEFAULT
from tests.scenarios import CLUSTER, ROOT, scenario_lab

SSH_CONFIG = """\
Host {name}
  HostName {address}
  User root
  IdentityFile {key}
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
  LogLevel ERROR
  ControlMaster auto
  ControlPath /tmp/{lab}-%n-%r
  ControlPersist 60s
"""


def lab(name: str, *argv: str) -> None:
    """Run a lab command on the scenario's lab."""
    env = {**os.environ, "LAB_NAME": name}
    subprocess.run([sys.executable, "-m", "lab", *argv], cwd=ROOT, env=env, check=True)


def build(scenario: str) -> int:
    """Install the lab's packages, and build or reuse what the scenario needs. Returns the exit status."""
    commands = [["deps"], ["artifacts", "--node-image", "--kube-version", DEFAULT]]
    # Only test_rendered.py uses Cilium's chart, and it belongs to no role.
    commands += [["chart"]] if scenario == CLUSTER else []
    try:
        for command in commands:
            lab(scenario_lab(scenario), *command)
    except subprocess.CalledProcessError as exc:
        return exc.returncode
    return 0


def up(scenario: str, directory: Path, nodes: list[str], options: list[str]) -> None:
    """Start fresh machines for the scenario and write their connection details. `options` are those of `lab up`."""
    name = scenario_lab(scenario)
    lab(name, "down")
    lab(name, "up", *options, *(f"--node={node}" for node in nodes))
    lab(name, "inventory", "--write", str(directory))
    settings = lab_settings.load({**os.environ, "LAB_NAME": name})
    hosts = [settings.node(node) for node in nodes]
    key = sshkey.ensure(settings)
    parts = [SSH_CONFIG.format(name=host.name, address=host.address, key=key, lab=name) for host in hosts]
    (directory / "ssh_config").write_text("\n".join(parts))


def test(scenario: str) -> int:
    """Run the whole scenario except Molecule's destroy steps, and return its exit status.

    Molecule records that machines exist, and a killed test leaves that state behind, so each run gets its own
    directory.
    """
    argv = ["molecule", "test", "--scenario-name", scenario]
    with tempfile.TemporaryDirectory(prefix="molecule-") as notes:
        env = {**os.environ, "MOLECULE_EPHEMERAL_DIRECTORY": notes}
        return subprocess.run([*argv, "--destroy", "never"], cwd=ROOT, env=env, check=False).returncode


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests.scenario")
    parser.add_argument("verb", choices=["build", "up", "down", "test"])
    parser.add_argument("scenario", nargs="?", default="")
    args = parser.parse_args()
    if args.verb == "test":
        return test(args.scenario)
    if args.verb == "build":
        return build(args.scenario)
    scenario, nodes = os.environ["MOLECULE_SCENARIO_NAME"], os.environ["SCENARIO_NODES"].split()
    if not nodes:
        # The scenario runs on the controller.
        return 0
    if args.verb == "up":
        up(scenario, Path(os.environ["SCENARIO_DIRECTORY"]), nodes, os.environ.get("SCENARIO_LAB_OPTIONS", "").split())
    else:
        lab(scenario_lab(scenario), "down")
    return 0


if __name__ == "__main__":
    sys.exit(main())

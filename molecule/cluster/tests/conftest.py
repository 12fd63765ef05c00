"""Access to the scenario's machines, its API server and its playbooks."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import testinfra
from testinfra.host import Host

from tests.e2e.observer import ADMIN_CONF, Observer, connect
from tests.lanes import ROOT

DIRECTORY = Path(os.environ["SCENARIO_DIRECTORY"])


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run the certificate tests last, because they damage files and stop an API server."""
    items.sort(key=lambda item: item.path.name == "test_kube_certificates.py")


@pytest.fixture(scope="session")
def hosts() -> dict[str, Host]:
    config = str(DIRECTORY / "ssh_config")
    return {name: testinfra.get_host(f"ssh://{name}", ssh_config=config) for name in ("lb1", "cp1", "cp2", "w1")}


@pytest.fixture(scope="session")
def api(hosts: dict[str, Host]) -> Iterator[Observer]:
    with connect(hosts["cp1"].file(ADMIN_CONF).content_string) as observer:
        yield observer


@pytest.fixture(scope="session")
def play() -> Callable[..., subprocess.CompletedProcess[str]]:
    """Return a function that runs a playbook on the scenario's machines."""

    def run(playbook: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        binary = Path(sys.executable).parent / "ansible-playbook"
        argv = [binary, "-i", DIRECTORY / "hosts.yml", f"playbooks/{playbook}.yml", *arguments]
        environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_NOCOLOR": "1"}
        environment["ANSIBLE_STDOUT_CALLBACK"] = "default"
        return subprocess.run(argv, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)

    return run

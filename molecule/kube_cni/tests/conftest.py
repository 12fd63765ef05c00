"""The control plane, on which kubectl is called."""

from __future__ import annotations

import os

import pytest
import testinfra
from testinfra.host import Host


@pytest.fixture(scope="session")
def first() -> Host:
    return testinfra.get_host("ssh://cp1", ssh_config=os.path.join(os.environ["SCENARIO_DIRECTORY"], "ssh_config"))

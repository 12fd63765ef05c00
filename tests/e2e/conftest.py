# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Most files share one cluster, and each test continues from the previous one.

That cluster takes the default path: packages from upstream, which is a mock, and a sudo user with a password.
test_small installs and upgrades from bundles, as root.

test_small, test_rocky and test_repository_keys create their own labs.
"""

from __future__ import annotations

import os
import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import nodes
from tests.e2e.support import Site, own_lab
from tests.lanes import KUBE_VERSION, UPGRADE_FROM

# The files run on the shared cluster in this order.
ORDER = ("test_site", "test_validate_first", "test_power_cut", "test_upgrade", "test_replace")
# An upgrade without downtime needs three control planes for quorum, and a second worker for the drained pods.
# The second load balancer shows that a control plane leaves and rejoins every HAProxy.
MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Sort the files by ORDER, and keep the order of the tests within each file."""
    items.sort(key=lambda item: ORDER.index(item.path.stem) if item.path.stem in ORDER else len(ORDER))


@pytest.fixture(scope="session")
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Seven fresh nodes. They get the previous Kubernetes version if test_upgrade is selected."""
    settings = own_lab()
    upgraded = any(item.path.stem == "test_upgrade" for item in request.session.items)
    version = UPGRADE_FROM if upgraded else KUBE_VERSION
    made = Site(settings, MACHINES, Path(tmp_path_factory.mktemp("e2e")), version, public=True)
    # The tests search the logs for the password, so it must not be an ordinary word.
    made.password = f"sudo-{secrets.token_hex(8)}"
    made.cluster.recreate()
    made.provision()
    yield made
    nodes.down(settings)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip the remaining steps after a failure, because they depend on it. Set E2E_GO_ON to run them anyway."""
    needed = getattr(item, "fixturenames", ())
    if "site" in needed and item.session.testsfailed and not os.environ.get("E2E_GO_ON"):
        pytest.skip("an earlier step failed")

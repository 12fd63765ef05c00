# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Most files share one cluster, and each test continues from the previous one.

That cluster is the quick start's: `init` writes the inventory for three machines, and a worker joins later. A sudo user
with a password installs it from the packages of a mock upstream. test_small has a VIP, and uses bundles as root.

test_small, test_rocky and test_repository_keys create their own labs.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import nodes
from tests.e2e.quick_start_site import QuickStartSite
from tests.e2e.support import own_lab
from tests.lanes import KUBE_VERSION, UPGRADE_FROM

# The files run on the shared cluster in this order.
ORDER = ("test_site", "test_validate_first", "test_power_cut", "test_upgrade", "test_replace")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Sort the files by ORDER, and keep the order of the tests within each file."""
    items.sort(key=lambda item: ORDER.index(item.path.stem) if item.path.stem in ORDER else len(ORDER))


@pytest.fixture(scope="session")
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[QuickStartSite]:
    """Four fresh nodes. They get the previous Kubernetes version if test_upgrade is selected."""
    settings = own_lab()
    upgraded = any(item.path.stem == "test_upgrade" for item in request.session.items)
    version = UPGRADE_FROM if upgraded else KUBE_VERSION
    made = QuickStartSite(settings, Path(tmp_path_factory.mktemp("e2e")), version)
    made.create()
    yield made
    nodes.down(settings)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip the remaining steps after a failure, because they depend on it. Set E2E_GO_ON to run them anyway."""
    needed = getattr(item, "fixturenames", ())
    if "site" in needed and item.session.testsfailed and not os.environ.get("E2E_GO_ON"):
        pytest.skip("an earlier step failed")

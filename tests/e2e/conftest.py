# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One lab for nearly all steps: each goes on where the one before ended. test_small and test_rocky have their own."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import nodes
from tests.e2e.support import Site, own_lab
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

# What is done to the one cluster, in this order.
ORDER = ("test_site", "test_validate_first", "test_power_cut", "test_upgrade", "test_replace")
MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """The files in their order; within a file the tests stay as they are."""
    items.sort(key=lambda item: ORDER.index(item.path.stem) if item.path.stem in ORDER else len(ORDER))


@pytest.fixture(scope="session")
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Seven blank machines, for the version from which test_upgrade starts if it is among the tests."""
    settings = own_lab()
    upgraded = any(item.path.stem == "test_upgrade" for item in request.session.items)
    version = KUBE_VERSION_BEFORE if upgraded else KUBE_VERSION
    made = Site(settings, MACHINES, Path(tmp_path_factory.mktemp("e2e")), version)
    made.cluster.recreate()
    yield made
    nodes.down(settings)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """A step cannot go on from one that failed, unless E2E_GO_ON is set by somebody who wants to see them all."""
    needed = getattr(item, "fixturenames", ())
    if "site" in needed and item.session.testsfailed and not os.environ.get("E2E_GO_ON"):
        pytest.skip("an earlier step failed")

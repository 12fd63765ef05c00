# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever value the inventory gives a variable, the checks of site end with a plan or a refusal."""

import json
import random
import socket
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options
from tests.unit.plugins.action.test_single_mistakes import INVENTORY, Run, run  # noqa: F401 - a fixture

# These are parameters that playbooks pass to the role, not settings of an inventory.
SET_BY_PLAYBOOK = {"kube_preflight_groups", "kube_preflight_quiet"}
VALUES: tuple[object, ...] = (
    *("", " ", "https://10.0.0.100", "[", "a:b", "::", "a..b", "\u00b2", "1e999", "%s{0}", "a" * 300, "10.0.0.0/33"),
    *(None, True, -1, 1.5, 10**30, [], [None], [[1]], [{}], {"a": None}, {"a": [{"b": 1}]}, {"": ""}),
)


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(all_options().keys() - SET_BY_PLAYBOOK))
def test_no_value_ends_in_an_exception(run: Run, monkeypatch: pytest.MonkeyPatch, name: str) -> None:  # noqa: F811 - the fixture
    monkeypatch.setattr(socket, "getaddrinfo", MagicMock(side_effect=socket.gaierror))
    run.path = run.path.with_name("inventory")
    run.path.mkdir()
    (run.path / "1-hosts").write_text(INVENTORY)
    # A key without a value is the most common of these.
    for value in (None, *random.Random(name).sample(VALUES, 3)):
        (run.path / "2-value.json").write_text(json.dumps({"all": {"vars": {name: value}}}))
        result = run.result()
        assert "plan" in result or result["failed"], value

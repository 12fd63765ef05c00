# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The campaigns with local proxies read what the nodes and playbooks really print."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.proxy_update import missed_proxies
from tests.e2e.support import Run
from tests.faults.networking import local_proxies, proxy_lab
from tests.faults.support import logged_campaign

# From HAProxy 3.0, with fewer columns.
SERVERS = """1
# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state
4 kube_api 1 cp1 10.234.168.21 2 0
4 kube_api 2 cp2 10.234.168.150 0 0
"""


def test_a_backend_that_is_down_is_not_in_service() -> None:
    assert proxy_lab.backends(SERVERS) == {"10.234.168.21": True, "10.234.168.150": False}


def test_only_hosts_with_changes_are_named() -> None:
    recap = "cp1     : ok=31   changed=0    unreachable=0\nw1      : ok=9    changed=10   unreachable=0\n"
    assert proxy_lab.changed_hosts(Run(0, recap, {}, {})) == ["w1"]


def test_the_current_context_comes_first(tmp_path: Path) -> None:
    clusters = [{"name": name, "cluster": {"server": f"https://{name}"}} for name in "ab"]
    contexts = [{"name": name, "context": {"cluster": name}} for name in "ab"]
    path = tmp_path / "config"
    path.write_text(yaml.safe_dump({"clusters": clusters, "contexts": contexts, "current-context": "b"}))
    assert list(proxy_lab.context_servers(path).values()) == ["https://b", "https://a"]


@pytest.mark.parametrize(("missed", "is_reported"), [("w2", True), ("w1", False)])
def test_the_warning_for_the_absent_worker_is_recognized(missed: str, *, is_reported: bool) -> None:
    (finding,) = missed_proxies([missed])
    assert bool(local_proxies.REPORTED.search(" ".join(map(str, vars(finding).values())))) == is_reported


@pytest.mark.parametrize(("continues_after", "ran"), [((), [1]), ((1,), [1, 2])])
def test_only_the_named_steps_let_the_run_continue_after_a_failure(
    continues_after: tuple[int, ...], ran: list[int], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(logged_campaign, "LOGS", tmp_path)
    groups = {1: [("gap", lambda: "too long"), ("upgrade", lambda: "failed"), ("replacement", lambda: "")]}
    rows = logged_campaign.LoggedCampaign(Mock(), "steps").rows(groups, (), continues_after)
    assert [row.number for row in rows] == ran

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node-local volumes and blocking webhooks, as the playbooks report them."""

from __future__ import annotations

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_removal_plays import Make, make  # noqa: F401 - a fixture
from tests.unit.plays.test_restore_plays import SNAPSHOT, WORDS, plays  # noqa: F401 - a fixture
from tests.unit.plugins.module_utils.kube.test_local_volumes import VOLUME

BYPASS = (
    "kubectl patch validatingwebhookconfiguration guard --type=json "
    "-p '[{op: replace, path: /webhooks/0/failurePolicy, value: Ignore}]'"
)
WEBHOOK = {"name": "guard.example.org", "found": "fails closed", "next": "Exclude", "bypass": BYPASS}


def test_a_node_with_a_local_volume_is_removed_only_after_confirmation(make: Make) -> None:  # noqa: F811 - the fixture
    removal = make()
    removal.answers["cluster_info"]["*"]["cluster"]["local_volumes"] = [VOLUME]
    assert removal.play("remove_node", "-e", "nodes=w1") != 0
    assert (removal.order(), removal.of("cluster_info")[0].arguments["volumes_of"]) == ([], ["w1"])
    assert "-e remove_confirm_local_volumes=true" in removal.output
    confirmed = ("-e", "nodes=w1", "-e", "remove_confirm_local_volumes=true", "--check")
    assert removal.play("remove_node", *confirmed) == 0, removal.output
    assert "shop/db" in removal.output


def test_a_restore_names_webhooks_before_it_starts_and_before_it_waits(plays: Rehearsal) -> None:  # noqa: F811 - the fixture
    plays.answers["cluster_info"]["*"]["cluster"] |= {"blocking_webhooks": [WEBHOOK], "silent_nodes": []}
    plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS)
    before, _, rest = plays.output.partition("PLAY [Fence")
    assert WEBHOOK["bypass"] in before, plays.output
    assert WEBHOOK["bypass"] in rest.partition("Wait until the kubelets")[0], plays.output

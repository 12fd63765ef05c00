# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pod network the `supplied` campaign uses for a new cluster and for a kept one."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab.addons import INVENTORY_FILE
from tests.faults.supplied.supplied_cluster import CALICO, FLANNEL, selected_network


@pytest.mark.parametrize(("variables", "network"), [({"kube_cni": "calico"}, CALICO), ({"kube_addons": []}, FLANNEL)])
def test_the_inventory_selects_the_network(tmp_path: Path, variables: dict[str, object], network: str) -> None:
    (tmp_path / INVENTORY_FILE).write_text(json.dumps({"all": {"vars": variables}}), encoding="utf-8")
    assert selected_network(tmp_path, built=True) == network


def test_a_new_cluster_gets_calico_only_with_its_images(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ADDON_FILES", str(tmp_path))
    assert selected_network(tmp_path, built=False) == FLANNEL
    (tmp_path / "images").mkdir()
    (tmp_path / "images" / "calico.tar").touch()
    assert selected_network(tmp_path, built=False) == CALICO

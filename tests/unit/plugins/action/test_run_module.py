# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action that most modules share."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.ansible_run import run_tasks


@pytest.mark.slow
def test_modules_that_share_an_action_do_not_share_their_defaults(tmp_path: Path) -> None:
    shared, own = str(tmp_path / "shared.conf"), str(tmp_path / "own.conf")
    defaults = {
        "group/quorum.kubeadm.api": {"kubeconfig": shared},
        "quorum.kubeadm.certificate_key": {"kubeconfig": own, "state": "absent"},
    }
    tasks: list[dict[str, Any]] = [
        {"quorum.kubeadm.cluster_info": {}},
        {"quorum.kubeadm.certificate_key": {}},
        {"quorum.kubeadm.etcd_info": {"colour": "red"}},
        {"quorum.kubeadm.step": {"name": "cluster_layout", "args": {"vip": "192.0.2.100"}}},
        {"quorum.kubeadm.run_module": {}},
    ]
    run = run_tasks(tmp_path, "localhost", tasks, module_defaults=defaults)
    cluster, key, etcd, step, direct = run.results
    assert (cluster["error"]["where"], key["error"]["where"]) == (shared, own)
    assert etcd["failed"]
    assert "kubeconfig" not in str(etcd)
    assert not step["failed"]
    assert "cannot be called directly" in direct["msg"]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operation that an earlier release has left unfinished is reported, and refuses conflicting playbooks."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import (
    Unfinished,
    config_map_refusal,
    find_unfinished,
    require_permitted,
    warning_rows,
)
from tests.unit.released.samples import RELEASED, load

# The sample, its host, the operation, a part of the next step, and a playbook that it refuses.
CASES = (
    ("bb5b03f8/armed_drill", "cp2", "drill", "recovers automatically", None),
    ("b1871e9f/adoption", "w1", "adoption", "kubeadm.adopt", "site"),
    ("b1871e9f/after_tasks", "w1", "after-tasks", "kubeadm.rolling_restart", None),
    ("b1871e9f/ca_rotation", "w1", "ca-rotation", "kubeadm.rotate_ca", "upgrade"),
    ("b1871e9f/ca_rotation", "cp2", "ca-restart", "kubeadm.rotate_ca", "reboot"),
    ("b1871e9f/enabling_encryption", "cp1", "encryption", "kubeadm.enable_encryption", None),
    ("b1871e9f/endpoint_change", "w1", "endpoint-switch", "kubeadm.change_endpoint", "site"),
    ("b1871e9f/endpoint_change", "w2", "old-endpoint", "endpoint_retire=true", "move_node"),
    ("b1871e9f/move", "w1", "move", "nodes=w1", "upgrade"),
    ("b1871e9f/reboot", "cp3", "reboot", "kubeadm.reboot", None),
    ("b1871e9f/shutdown", "w1", "shutdown", "kubeadm.startup", None),
    ("b23d1f26/adoption", "w1", "adoption", "kubeadm.adopt", "site"),
    ("b23d1f26/leak", "cp1", "leak", "rotate_mode=leak", "add_nodes"),
    ("b23d1f26/restore", "cp1", "restore", "kubeadm.reconcile", "site"),
    ("3bfb6a78/maintain", "cp3", "maintain", "kubeadm.maintain", "upgrade"),
    ("3bfb6a78/vip_takeover", "cp1", "vip-takeover", "adopt_vip=true", "site"),
    ("a33fa162/flannel_backend", "w1", "flannel-backend", "kubeadm.upgrade_cni", "add_nodes"),
)


def unfinished_on(sample: str, name: str, folder: Path) -> list[Unfinished]:
    stages = operations.read_unfinished(load(sample).host(folder, name))
    assert operations.UNKNOWN not in stages.values()
    return find_unfinished({name: {"kubernetes": {"unfinished": stages}}})


@pytest.mark.parametrize(("sample", "name", "operation", "step", "refused"), CASES)
def test_a_record_is_reported_with_the_way_to_resume(
    tmp_path: Path, sample: str, name: str, operation: str, step: str, refused: str | None
) -> None:
    unfinished = unfinished_on(sample, name, tmp_path)
    (entry,) = (entry for entry in unfinished if entry.operation.name == operation)
    (row,) = warning_rows("verify", [entry])
    assert (row.subject, row.status) == (name, "warn")
    assert step in row.next_step
    require_permitted(entry.operation.resumed_by[0], unfinished)
    if refused:
        with pytest.raises(RefusedError, match=entry.operation.title):
            require_permitted(refused, unfinished)


def test_a_machine_that_has_rebooted_is_not_reported(tmp_path: Path) -> None:
    assert unfinished_on("b1871e9f/reboot", "cp2", tmp_path) == []


def test_the_config_map_of_a_ca_rotation_is_found_and_read() -> None:
    path = f"/api/v1/namespaces/kube-system/configmaps/{operations.CA_ROTATION.config_map}"
    refusal = config_map_refusal("site", operations.CA_ROTATION, load("b1871e9f/ca_rotation").objects[path])
    assert refusal.found.startswith("a CA rotation started at 20")
    assert refusal.found.endswith("stage trust")


def test_every_sample_is_opened_by_a_test_and_described() -> None:
    tests = "".join(path.read_text() for path in Path(__file__).parent.glob("test_*.py"))
    writers = sorted(RELEASED.glob("writers/release_*.py"))
    assert writers
    for writer in writers:
        commit = writer.stem.removeprefix("release_")
        for path in (RELEASED / commit).iterdir():
            name = path.name.partition(".")[0]
            assert f'"{commit}/{name}"' in tests
            assert f"def {name}(" in writer.read_text()
            assert f"`{name}`" in (RELEASED / "README.md").read_text()

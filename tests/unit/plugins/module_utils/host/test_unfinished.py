# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of unfinished operations: what is read from a host, and which playbooks it refuses."""

from __future__ import annotations

import json
from itertools import combinations
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import restart
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host_renewal_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import (
    OPERATIONS,
    Operation,
    read_unfinished,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import (
    Unfinished,
    find_unfinished,
    require_permitted,
    warning_rows,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record as power
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from ansible_collections.quorum.kubeadm.plugins.modules import static_pods
from tests.unit.plugins.module_utils.fake_host import FakeHost

LIB, MARKER = "/var/lib/quorum-kubeadm", "/etc/kubernetes/quorum-kubeadm.json"
REPAIRS = ("remove_node", "restore_etcd", "restore_cluster", "recover_quorum", "reset", "backup_etcd")
EACH = pytest.mark.parametrize("operation", OPERATIONS, ids=lambda operation: operation.name)


def refusal(playbook: str, *names: str, targets: tuple[str, ...] = ()) -> str:
    """These operations are unfinished on cp2."""
    nodes = {"cp1": {}, "cp2": {"kubernetes": {"unfinished": dict.fromkeys(names, "")}}, "down": None}
    try:
        require_permitted(playbook, find_unfinished(nodes), targets)
    except RefusedError as exc:
        return str(exc)
    return ""


# The paths are spelled out, because released versions have written them.
@pytest.mark.parametrize(
    ("path", "content", "name"),
    [
        ("/etc/kubernetes/ca-rotation.json", {"started": 1, "stage": "sign"}, "ca-rotation"),
        (f"{LIB}/restore.json", {"playbook": "restore_etcd", "options": {}}, "restore"),
        (f"{LIB}/adopted/unfinished", "", "adoption"),
        (f"{LIB}/adopted-vip/unfinished", "switching", "vip-takeover"),
        (f"{LIB}/endpoint.json", {"stage": "switching"}, "endpoint-switch"),
        (f"{LIB}/endpoint.json", "damaged", "endpoint-switch"),
        (f"{LIB}/endpoint.json", {"stage": "switched"}, "old-endpoint"),
        (f"{LIB}/endpoint.json", {"stage": "retiring"}, "endpoint-removal"),
        (MARKER, {"action": "init"}, "join"),
        (MARKER, {"action": "from the future"}, "join"),
        (MARKER, {"action": static_pods.ACTION}, "static-pods"),
        (MARKER, {"action": host_renewal_plan.MARKER_ACTION}, "renewal"),
        (MARKER, {"action": restart.MARKER_ACTION}, "ca-restart"),
        (f"{LIB}/move.json", {"addresses": ["10.0.0.1", "10.0.0.2"], "pods": []}, "move"),
        ("/etc/kubernetes/encryption/enabling", "enable_encryption has not finished.", "encryption"),
        *(
            (f"{LIB}/power.json", {"stage": stage}, "reboot")
            for stage in (power.QUEUED, power.STARTED, power.REQUESTED)
        ),
        (f"{LIB}/power.json", {"stage": power.SHUTDOWN}, "shutdown"),
        (f"{LIB}/power.json", {"stage": power.DONE}, ""),
        ("/var/lib/quorum-kubeadm-after-tasks", "", "after-tasks"),
        (f"{LIB}/drill.json", {"name": "api_server"}, "drill"),
    ],
)
def test_each_record_means_one_operation(tmp_path: Path, path: str, content: object, name: str) -> None:
    host = FakeHost(tmp_path)
    host.write(path, content if isinstance(content, str) else json.dumps(content))
    assert list(read_unfinished(host)) == ([name] if name else [])


@pytest.mark.parametrize(
    ("name", "refused", "permitted"),
    [
        ("restore", "site replace_node upgrade rolling_restart", "reconcile rotate_ca renew_certificates"),
        ("ca-rotation", "site upgrade", "reconcile reboot"),
        ("adoption", "site upgrade reboot rotate_ca remove_node", "renew_certificates"),
        (
            "endpoint-switch",
            "site replace_node upgrade rolling_restart rotate_ca move_node",
            "renew_certificates reboot",
        ),
        ("endpoint-removal", "rotate_ca move_node", "site replace_node upgrade"),
        ("old-endpoint", "move_node", "site replace_node upgrade rotate_ca"),
        ("join", "reboot shutdown rotate_ca drill", "site replace_node renew_certificates"),
        (
            "static-pods",
            "reboot shutdown rotate_ca drill a_new_playbook",
            "site replace_node upgrade renew_certificates",
        ),
        ("move", "upgrade reboot rotate_ca change_endpoint a_new_playbook", "site replace_node renew_certificates"),
    ],
)
def test_an_operation_refuses_only_the_playbooks_that_conflict(name: str, refused: str, permitted: str) -> None:
    assert [playbook for playbook in f"{refused} {permitted}".split() if refusal(playbook, name)] == refused.split()


def test_a_refusal_names_the_record_the_command_and_the_way_out() -> None:
    text = refusal("upgrade", "move")
    for words in (f"{LIB}/move.json on cp2", "quorum.kubeadm.move_node -i INVENTORY -e nodes=cp2", "you can delete it"):
        assert words in text


@pytest.mark.parametrize("kind", ["", "maintain"])
@pytest.mark.parametrize("playbook", operations.ROLLING)
def test_no_playbook_returns_a_machine_whose_tasks_have_stopped_halfway(
    tmp_path: Path, kind: str, playbook: str
) -> None:
    def facts(stage: str, tasks: str) -> dict[str, object]:
        host = FakeHost(tmp_path)
        host.write(power.PATH, json.dumps({"stage": stage, "tasks": tasks, "kind": kind}))
        return {"kubernetes": {"unfinished": read_unfinished(host)}}

    nodes = {"w1": facts(power.STARTED, ""), "w2": facts(power.QUEUED, "a")}
    require_permitted(playbook, find_unfinished(nodes))
    unfinished = find_unfinished({**nodes, "w3": facts(power.STARTED, "a")})
    with pytest.raises(RefusedError, match=rf"power.json on w3\b.*quorum.kubeadm.{kind or 'reboot'} "):
        require_permitted(playbook, unfinished)
    for resuming in ("reboot", "maintain", "replace_node"):
        require_permitted(resuming, unfinished)


def test_a_marker_refuses_only_the_move_of_its_own_host() -> None:
    assert refusal("move_node", "static-pods", targets=("cp2",))
    assert not refusal("move_node", "static-pods", targets=("w1",))


@EACH
def test_repairs_are_permitted_and_a_refusing_record_has_a_way_out(operation: Operation) -> None:
    # A node that is not adopted yet could not be reset after its removal.
    expected = ["remove_node"] if operation in (operations.ADOPTION, operations.VIP_TAKEOVER) else []
    assert [playbook for playbook in REPAIRS if not operation.allows(playbook)] == expected
    assert operation.stale_if or (operation.permits is None and not operation.refuses)


def test_no_two_operations_deadlock() -> None:
    for first, second in combinations(OPERATIONS, 2):
        for playbook in first.resumed_by:
            assert not refusal(playbook, first.name, second.name, targets=("cp2",)), (first.name, second.name)


@EACH
def test_verify_warns_unless_the_operation_itself_has_imported_it(operation: Operation) -> None:
    unfinished = [Unfinished(operation, {"w1": ""})]
    (row,) = warning_rows("verify", unfinished)
    assert (row.status, row.subject) == ("warn", "w1")
    assert (f"quorum.kubeadm.{operation.resumed_by[0]} " in row.next_step) is not operation.ends_itself
    assert warning_rows(operation.resumed_by[0], unfinished) == []


@pytest.mark.parametrize("path", operations.RECORD_PATHS)
def test_reset_removes_each_record_once(path: str) -> None:
    removed = (*owned.UNMARKED, *owned.CONFIGS, *owned.TREES)
    assert len([entry for entry in removed if f"{path}/".startswith(f"{entry}/")]) == 1

"""move_node, adopt, drill and maintain. The model has only their records, and tests those against the table."""

from __future__ import annotations

import json

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import OPERATIONS
from tests.model.run import Run


def leave_record(run: Run) -> None:
    """Write the operation's record on the selected host. Then delete it everywhere, as a resumed run does."""
    own = [operation for operation in OPERATIONS if operation.resumed_by[0] == run.playbook]
    operation = max(own, key=lambda one: len([name for name in one.options if run.option(name)]))
    name = run.option("nodes", "w1")
    run.take_lock()
    run.read_hosts(run.world.inventory.hosts)
    run.check_unfinished(targets=[name])
    content = json.dumps({"stage": operation.stages[0], "kind": operation.kind}) if operation.kind else ""
    run.machine(name).put({operation.path: content}, "write the record")
    for machine in run.reachable(run.world.inventory.hosts):
        machine.put({operation.path: None}, "delete the record")

"""move_node, adopt and drill. The model has only their records, so it tests them against the table and no further."""

from __future__ import annotations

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
    run.machine(name).put({operation.path: ""}, "write the record")
    for machine in run.reachable(run.world.inventory.hosts):
        machine.put({operation.path: None}, "delete the record")

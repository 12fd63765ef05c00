"""Builds docs/unfinished.md from the table of operations."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import (
    IN_TASKS,
    OPERATIONS,
    REPAIRS,
    Operation,
)

from . import playbooks
from .source import page, table

CODE = re.compile(r"-e \w+=\w+|systemctl start [\w-]+|\b(?:upgrade|renew_certificates)\b")
WITHOUT_LOCK = ("bundle", "certificates", "diff", "help", "init", "kubeconfig", "status", "support_bundle", "verify")
INTRO = """\
# Unfinished operations

An operation that is interrupted or paused leaves a record on its hosts, so you can resume it from any
Ansible host.
`verify` warns about each one. A playbook that would conflict with it stops before its first change, and prints the
command that resumes it.

Playbooks that change no host, such as `verify`, always run. So do the following, unless a row explicitly refuses them:
{repairs}.
"""
RULES = """\
- Only the playbook that you start is checked. For example, `move_node` can run `site` as its last step.
- If several operations are unfinished, resume them in the order of the table.
- `rotate_ca -e rotate_mode=extend` is never refused after a CA has expired, because the API is down.
- `rotate_ca -e rotate_mode=leak` shuts out the leaked `admin.conf` before it checks this table.
- `add_nodes` can set up a load balancer during a CA rotation or the response to a leak, because both need one.
- A playbook sees only the records on the hosts that it inspects. A record on a host that is down does not stop it.
- A permitted playbook still runs its own checks. It may refuse a node that the operation has left stopped or cordoned.

## A machine is lost

`replace_node` works during most operations. During those below, it is refused, because the new machine could get the
old or the new settings. The interrupted playbook then prints these steps:

- **An upgrade with control plane nodes at different versions, a change of the API endpoint, a move, or enabling
  encryption.** Run `remove_node`, take the machine out of the inventory, and resume. Then put a fresh one back, and run
  `add_nodes`. With stacked etcd and two control plane nodes left, the upgrade needs `-e allow_downtime=true`.
- **A change of the API endpoint, if the only load balancer is lost.** Start a fresh machine with its name and address,
  and resume.
- **An adoption.** Take the machine out of the inventory, delete its Node, and resume. Then put a fresh one back, and
  run `replace_node`.
- **The takeover of a VIP.** Take the machine out of `kube_lb`, and resume. Then put it back, and run `replace_node`.

## Stale records

`reset`, `remove_node` and `replace_node` delete the records of the machine that they reset. If an operation cannot be
resumed, the refusal says when it is safe to delete its record.
"""


def listed(playbooks: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in sorted(playbooks))


def changing_playbooks() -> set[str]:
    """The playbooks that take the run lock, and so consult the table."""
    return set(playbooks.names()) - set(WITHOUT_LOCK)


def record(operation: Operation) -> str:
    stored = [f"`{stage}`" for stage in operation.stages if stage != IN_TASKS]
    stages = f" with {' or '.join(stored)}" if stored else ""
    config_map = f", and the ConfigMap `kube-system/{operation.config_map}`" if operation.config_map else ""
    return f"`{operation.path}`{stages}{config_map}"


def resume(operation: Operation) -> str:
    advice = CODE.sub(r"`\g<0>`", operation.advice)
    if operation.ends_itself:
        return advice
    command = str(operation.command()).removeprefix("ansible-playbook quorum.kubeadm.").replace(" -i INVENTORY", "")
    return f"`{command}`. {advice}" if advice else f"`{command}`"


def other_playbooks(operation: Operation) -> str:
    refused = set(operation.refuses)
    parts = []
    if operation.permits is not None:
        permitted = {*operation.permits, *operation.resumed_by, *operation.permits_elsewhere}
        others = changing_playbooks() - permitted - set(REPAIRS)
        # The shorter list is easier to read.
        if len(others) < len(permitted):
            refused |= others
        else:
            parts.append(f"Permits only {listed(operation.permits)}")
    if refused:
        condition = " while `roll_drained_tasks` are unfinished on a machine" if operation.refusing_stage else ""
        parts.append(f"Refuses {listed(refused)}{condition}")
    if operation.permits_elsewhere:
        parts.append(f"Refuses {listed(operation.permits_elsewhere)} for that host")
    return ". ".join(parts) or "Permits all"


def render() -> str:
    rows = [
        (
            operation.title[0].upper() + operation.title[1:],
            record(operation),
            resume(operation),
            other_playbooks(operation),
        )
        for operation in OPERATIONS
    ]
    head = ("Operation", "Record", "Resume with", "Other playbooks")
    return page([INTRO.format(repairs=listed(REPAIRS)), *table(head, rows), RULES])

"""Every playbook in every unfinished state. Whether it is refused or not, the printed next steps must lead out."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import product

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from tests.model.rules import BASIC_OPERATIONS
from tests.model.states import UNFINISHED, WITHOUT_RECORD, reach, topologies, try_pair

JOINS = ("site", "add-worker", "replace-wiped-control-plane")
PAIRS = [*product(UNFINISHED, BASIC_OPERATIONS), *product(WITHOUT_RECORD, JOINS)]
# In these states, the proxies' backends or their CA are changing.
CHANGING_PROXIES = ("join", "ca-rotation")


def try_other_half(pairs: Iterable[tuple[str, str]]) -> None:
    for pair in pairs:
        for topology in topologies(*pair)[1:]:
            try_pair(*pair, topology)


@pytest.mark.parametrize(
    ("name", "topology"),
    [(operation.name, topology) for operation in operations.OPERATIONS for topology in topologies(operation.name, "")],
)
def test_each_unfinished_state_is_reached(name: str, topology: str) -> None:
    machines = reach(name, topology).world.machines.values()
    assert any(name in operations.read_unfinished(machine) for machine in machines)


@pytest.mark.parametrize(("state", "operation", "topology"), [(*pair, topologies(*pair)[0]) for pair in PAIRS])
def test_pair_has_a_way_out(state: str, operation: str, topology: str) -> None:
    try_pair(state, operation, topology)


@pytest.mark.slow
@pytest.mark.parametrize("state", CHANGING_PROXIES)
def test_changing_proxies_have_a_way_out_in_both_topologies(state: str) -> None:
    try_other_half(pair for pair in PAIRS if pair[0] == state)


@pytest.mark.by_hand(reason="each of these pairs always runs in the other topology")
def test_every_pair_has_a_way_out_in_both_topologies() -> None:
    try_other_half(pair for pair in PAIRS if pair[0] not in CHANGING_PROXIES)

"""A short search with a fixed seed. `python3 -m tests.faults model` runs a long one."""

from __future__ import annotations

from tests.model.state_machine import Coverage, search

# Many operations end in the same healthy state. This seed interrupts many of them, so it exceeds the minimum by far.
SEED, SEQUENCES = 6, 15


def test_random_sequences_keep_the_invariants() -> None:
    coverage = Coverage()
    search(SEED, SEQUENCES, coverage)
    assert len(coverage.states) > SEQUENCES

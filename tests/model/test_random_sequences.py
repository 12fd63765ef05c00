"""A short search with a fixed seed. `python3 -m tests.faults model` runs a long one."""

from __future__ import annotations

from tests.model.state_machine import Coverage, search

SEED, SEQUENCES = 1, 15


def test_random_sequences_keep_the_invariants() -> None:
    coverage = Coverage()
    search(SEED, SEQUENCES, coverage)
    assert len(coverage.states) > SEQUENCES

"""Choosing the host for a cluster-wide step."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_choice import best_host

HOSTS = ["cp3", "cp1", "cp2"]


def test_the_first_candidate_wins_among_equals() -> None:
    assert best_host(HOSTS) == best_host(HOSTS, HOSTS) == best_host(HOSTS, []) == "cp3"


def test_a_later_preference_only_breaks_ties() -> None:
    assert best_host(HOSTS, {"cp1", "cp2"}, {"cp2", "cp3"}) == "cp2"
    assert best_host(HOSTS, {"cp1"}, {"cp2"}, {"cp2"}) == "cp1"


def test_only_a_candidate_is_chosen() -> None:
    assert best_host(["cp1"], {"cp2"}) == "cp1"
    assert best_host([], {"cp2"}) == ""

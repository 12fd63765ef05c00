"""Bootstrapping a new member: only on an unused host, only once, and resumed by the next run."""

from __future__ import annotations

import itertools
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import bootstrap_plan as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.bootstrap_plan import (
    BootstrapFacts,
    BootstrapPlan,
    ListedMember,
)

MEMBERS = {f"etcd{number}": f"https://192.0.2.3{number}:2380" for number in (1, 2, 3)}
WANT = subject.BootstrapRequest("etcd2", MEMBERS, "production")
OTHERS = ["https://192.0.2.31:2379", "https://192.0.2.33:2379"]
JOIN = WANT.text().replace('"new"', '"existing"')
REFUSED = "[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed: self-signed certificate in certificate chain"
ALL = BootstrapPlan(writes=True, starts=True, waits=True, finishes=True)


def listed(started: str = "", **changes: str) -> tuple[ListedMember, ...]:
    """Return the etcd member list. Members in `started` have run before."""
    return tuple(
        ListedMember(name, (url,), name in started.split()) for name, url in {**MEMBERS, **changes}.items() if url
    )


def test_the_file_of_the_first_start() -> None:
    assert WANT.text() == (
        'ETCD_INITIAL_CLUSTER="etcd1=https://192.0.2.31:2380,etcd2=https://192.0.2.32:2380,'
        'etcd3=https://192.0.2.33:2380"\n'
        'ETCD_INITIAL_CLUSTER_STATE="new"\nETCD_INITIAL_CLUSTER_TOKEN="production"\n'
    )
    shuffled = subject.BootstrapRequest("etcd2", dict(reversed(list(MEMBERS.items()))), "production")
    assert shuffled.text() == WANT.text(), "the order of an inventory changes nothing"


@pytest.mark.parametrize(
    ("seen", "left"),
    [
        (BootstrapFacts(has_data=False, initial_file=None), ALL),
        (BootstrapFacts(has_data=False, initial_file=None, others=dict.fromkeys(OTHERS, "Connection refused")), ALL),
        # The run was killed after writing the file, after starting etcd, or after etcd became healthy.
        (
            BootstrapFacts(has_data=False, initial_file=WANT.text()),
            BootstrapPlan(starts=True, waits=True, finishes=True),
        ),
        (
            BootstrapFacts(has_data=True, initial_file=WANT.text()),
            BootstrapPlan(starts=True, waits=True, finishes=True),
        ),
        (BootstrapFacts(True, WANT.text(), listed("etcd2")), BootstrapPlan(waits=True, finishes=True)),
        (BootstrapFacts(True, WANT.text(), listed("etcd2"), has_majority=True), BootstrapPlan(finishes=True)),
        (BootstrapFacts(True, None, listed("etcd1 etcd2 etcd3"), has_majority=True), BootstrapPlan()),
        # The cluster has changed since the bootstrap. This member is running, so there is nothing to do.
        (
            BootstrapFacts(True, None, listed("etcd2", etcd4="https://192.0.2.34:2380"), has_majority=True),
            BootstrapPlan(),
        ),
        # The other members started first.
        (BootstrapFacts(False, None, others={OTHERS[0]: listed("etcd1 etcd3"), OTHERS[1]: "timed out"}), ALL),
        # etcd has not started here yet, and the inventory was corrected in the meantime.
        (BootstrapFacts(False, subject.BootstrapRequest("etcd2", {"etcd2": MEMBERS["etcd2"]}, "x").text()), ALL),
        (BootstrapFacts(False, "damaged"), ALL),
    ],
)
def test_what_is_left_to_do(seen: BootstrapFacts, left: BootstrapPlan) -> None:
    assert subject.plan_bootstrap(WANT, seen) == left


@pytest.mark.parametrize(
    ("seen", "reason"),
    [
        (BootstrapFacts(True, None), "does not come from an interrupted bootstrap"),
        (
            BootstrapFacts(True, None, others={OTHERS[0]: listed("etcd1 etcd2 etcd3")}),
            "does not come from an interrupted bootstrap",
        ),
        (BootstrapFacts(True, JOIN), "started to join"),
        (BootstrapFacts(False, JOIN), "started to join"),
        (
            BootstrapFacts(True, subject.BootstrapRequest("etcd2", MEMBERS, "older").text()),
            "bootstrap with different members",
        ),
        (
            BootstrapFacts(True, subject.BootstrapRequest("etcd2", {"etcd2": MEMBERS["etcd2"]}, "production").text()),
            "different members",
        ),
        (BootstrapFacts(False, None, others={OTHERS[0]: listed("etcd1 etcd2 etcd3")}), "its data directory is empty"),
        (
            BootstrapFacts(False, WANT.text(), others={OTHERS[0]: listed("etcd1 etcd2 etcd3")}),
            "its data directory is empty",
        ),
        (BootstrapFacts(False, None, others={OTHERS[0]: listed("etcd1", etcd2="")}), "already exists"),
        (
            BootstrapFacts(False, None, others={OTHERS[0]: listed("etcd1", etcd4="https://192.0.2.34:2380")}),
            "already exists",
        ),
        (BootstrapFacts(False, None, others={OTHERS[0]: "refused", OTHERS[1]: REFUSED}), "a different CA"),
        (BootstrapFacts(False, None, own=listed("etcd1", etcd2=""), has_majority=True), "belongs to another cluster"),
        (
            BootstrapFacts(True, WANT.text(), own=(ListedMember("default", ("http://localhost:2380",), True),)),
            "another cluster",
        ),
        (
            BootstrapFacts(True, None, own=listed("etcd2", etcd2="https://203.0.113.2:2380")),
            "belongs to another cluster",
        ),
    ],
)
def test_a_host_that_is_not_ready_for_a_bootstrap_is_refused(seen: BootstrapFacts, reason: str) -> None:
    with pytest.raises(RefusedError, match=reason) as caught:
        subject.plan_bootstrap(WANT, seen)
    assert caught.value.next_step


def test_a_member_is_started_only_without_data_or_with_its_own_bootstrap() -> None:
    """In every host state, a member starts only if it has no data yet or is resuming its own bootstrap."""
    texts = (None, WANT.text(), JOIN, subject.BootstrapRequest("etcd2", MEMBERS, "older").text(), "damaged")
    answers: tuple[Any, ...] = (
        "Connection refused",
        REFUSED,
        listed("etcd1 etcd3"),
        listed("etcd1 etcd2"),
        listed("etcd1", etcd2=""),
    )
    own = (None, listed("etcd2"), listed("etcd1", etcd2=""))
    starts = 0
    for data, initial, answer, mine, settled in itertools.product((True, False), texts, answers, own, (True, False)):
        try:
            plan = subject.plan_bootstrap(WANT, BootstrapFacts(data, initial, mine, settled, {OTHERS[0]: answer}))
        except RefusedError:
            continue
        assert not plan.starts or mine is None
        assert not (plan.starts and data) or initial == WANT.text()
        assert not (plan.writes and data)
        assert not plan.starts or data or answer in (answers[0], answers[2])
        starts += plan.starts
    assert starts


@pytest.mark.parametrize(
    ("name", "members", "token"),
    [
        ("etcd9", MEMBERS, "t"),
        ("etcd2", {**MEMBERS, "etcd4": MEMBERS["etcd1"]}, "t"),
        ("etcd2", {**MEMBERS, "etcd4": "http://192.0.2.34:2380"}, "t"),
        ("etcd2", {**MEMBERS, "etcd 4": "https://192.0.2.34:2380"}, "t"),
        ("etcd2", {**MEMBERS, "etcd4": 'https://192.0.2.34:2380"\nETCD_FORCE_NEW_CLUSTER="true'}, "t"),
        ("etcd2", MEMBERS, ""),
        ("etcd2", MEMBERS, 'a"b'),
    ],
)
def test_invalid_inputs_are_refused(name: str, members: dict[str, str], token: str) -> None:
    with pytest.raises(InputError):
        subject.BootstrapRequest(name, members, token)


def test_steps_as_text() -> None:
    assert ALL.steps("etcd.service", "/etc/etcd/initial.env") == [
        "write /etc/etcd/initial.env",
        "start etcd.service",
        "remove /etc/etcd/initial.env, since the member is healthy",
    ]

"""Reading each conformance test's outcome from the suite's JUnit report."""

from __future__ import annotations

from tests.faults.install.conformance_specs import (
    ALONE,
    FAILED,
    NOT_RUN,
    OMITTED,
    PASSED,
    SpecResult,
    again,
    choose,
    count,
    describe,
    left_out,
    listing,
    pattern,
    read,
    read_printed,
)

DNS = "[sig-network] DNS should provide DNS for services [Conformance]"
PODS = "[sig-node] Pods should be updated (twice) [Conformance]"
PROXY = "[sig-network] Proxy should work [Conformance]"
JUNIT = f"""<?xml version="1.0" encoding="UTF-8"?>
  <testsuites tests="5" disabled="2" errors="0" failures="1" time="9">
    <testsuite name="Kubernetes e2e suite">
      <testcase name="[SynchronizedBeforeSuite]" status="passed" time="1"></testcase>
      <testcase name="[It] {DNS}" status="failed" time="60.1">
        <failure message="" type="failed">[FAILED] Told to stop trying after 5s.
Expected
    &lt;int&gt;: 1
In [It] at: dns.go:12 @ 12/21/26 02:00:00.000
        </failure>
        <system-err>&gt; Enter [BeforeEach]</system-err>
      </testcase>
      <testcase name="[It] {PODS} [kubelet: [&gt;=1.34]]" status="passed" time="3.2"></testcase>
      <testcase name="[It] {PROXY}" status="skipped" time="0">
        <skipped message="SKIPPED"></skipped>
      </testcase>
      <testcase name="[It] [sig-apps] not for conformance" status="skipped" time="0">
        <skipped message="skipped"></skipped>
      </testcase>
    </testsuite>
  </testsuites>
"""


def skipped(message: str) -> str:
    return JUNIT.replace("SKIPPED", message)


def test_each_chosen_test_has_its_ending() -> None:
    dns, pods, proxy = read(skipped("skipped - Requires two zones - none"), [DNS, PODS, PROXY])
    assert dns == SpecResult(DNS, FAILED, "Told to stop trying after 5s. Expected <int>: 1")
    assert pods == SpecResult(PODS, PASSED)
    assert proxy == SpecResult(PROXY, OMITTED, "Requires two zones - none")


def test_a_test_is_found_whatever_follows_its_tag() -> None:
    """The suite lists `[Conformance] [Serial]`, and its report has labels after it, or `[Serial]` among them."""
    junit = '<testsuite><testcase name="[It] a [Conformance] [Serial] [sig-apps, Serial]" status="passed"/></testsuite>'
    assert read(junit, ["a [Conformance] [Serial]"]) == [SpecResult("a [Conformance] [Serial]", PASSED)]


def test_a_test_that_the_suite_did_not_reach_has_failed() -> None:
    """On timeout, ginkgo marks the remaining tests as skipped without a reason."""
    missing = "[sig-node] unknown [Conformance]"
    assert read(skipped("skipped"), [PROXY, missing]) == [
        SpecResult(PROXY, FAILED, NOT_RUN),
        SpecResult(missing, FAILED, NOT_RUN),
    ]


def test_a_process_that_dies_does_not_cost_the_results_of_the_others() -> None:
    output = (
        f"• [15.032 seconds]\n{PODS} [sig-node, Conformance]\npods.go:254\n------------------------------\n"
        f"• [FAILED] [42.781 seconds]\n{DNS} [sig-network, Conformance]\ndns.go:1\n------------------------------\n"
        "Ginkgo timed out waiting for all parallel procs to report back\n"
    )
    found = read_printed(output, [PODS, DNS, PROXY])
    assert [one.ending for one in found] == [PASSED, FAILED, FAILED]
    assert NOT_RUN not in {one.message for one in found}, "they are run again"


def test_a_failure_of_the_suite_itself_is_a_failure() -> None:
    broken = JUNIT.replace(
        'Suite]" status="passed" time="1">', 'Suite]" status="panicked" time="1"><error>No API</error>'
    )
    assert read(broken, [PODS]) == [SpecResult(PODS, PASSED), SpecResult("[SynchronizedBeforeSuite]", FAILED, "No API")]


def test_what_fails_beside_others_and_passes_alone_keeps_its_message() -> None:
    first = [SpecResult(DNS, FAILED, "slow"), SpecResult(PODS, PASSED), SpecResult(PROXY, FAILED, "x")]
    second = [SpecResult(DNS, PASSED), SpecResult(PROXY, FAILED, "y")]
    results = again(first, second)
    assert results == [SpecResult(DNS, ALONE, "slow"), first[1], first[2]]
    assert count(results) == {PASSED: 1, ALONE: 1, OMITTED: 0, FAILED: 1}
    assert listing(results).splitlines()[-1] == f"failed       {PROXY}: x"


def test_tests_are_chosen_by_name() -> None:
    assert choose([PODS, DNS, PROXY], r"sig-network\]") == [DNS, PROXY]
    assert choose([PODS, DNS]) == [DNS, PODS]


def test_what_is_left_out_has_its_reason() -> None:
    assert left_out([DNS, PODS], {"provide DNS": "no name server"}) == [SpecResult(DNS, OMITTED, "no name server")]


def test_a_name_is_matched_as_it_is() -> None:
    """Go rejects a backslash before a letter or a space."""
    assert pattern(PODS) == r"\[sig-node\] Pods should be updated \(twice\) \[Conformance\]"


def test_the_note_has_every_test_that_did_not_simply_pass() -> None:
    others = [SpecResult(PROXY, OMITTED, "needs a|b"), SpecResult(DNS, FAILED, "Expected 1")]
    assert describe(440, others) == f"440 passed; left out: {PROXY} (needs a|b); failed: {DNS} (Expected 1)"
    assert describe(3, [SpecResult(name, FAILED, NOT_RUN) for name in (PODS, PROXY)]) == "3 passed; 2 did not run"

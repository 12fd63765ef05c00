# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the Kubernetes conformance suite: which are run, which are skipped and why, and the outcome of each."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from xml.etree import ElementTree as ET

# Tests that the lab cannot run: part of the test name -> reason.
LEFT_OUT = {
    "ImageVolume should succeed with pod and pull policy of Always": (
        "needs an image of Alpine Linux that a registry has; the lab has Debian's packages and no registry"
    ),
    "read only busybox container": "expects the words of busybox's shell; the lab's image has bash in its place",
    "Projected PodCertificate": "its pods always pull their image from a registry, and the lab's nodes reach none",
}
PASSED, ALONE, FAILED, OMITTED = "passed", "passed alone", "failed", "left out"
ENDINGS = (PASSED, ALONE, OMITTED, FAILED)
NOT_RUN = "not run: the time was over, or the suite ended early"
MESSAGE_LENGTH = 300
SPEC, TAG = "[It] ", "[Conformance]"
# A failure in the suite's own setup or reporting is not attributed to any test.
BROKEN = {"failed", "panicked", "timedout", "interrupted", "aborted"}
# Matches a passed test in ginkgo's verbose output. Other outcomes have a word before the duration.
PRINTED = re.compile(r"^• \[[\d.]+ seconds\]\n(.+)$", re.MULTILINE)
UNREPORTED = "it failed or did not end, and the suite wrote no report: see its log"
SPECIAL = re.compile(r"([\\.+*?()|\[\]{}^$])")


@dataclass(frozen=True)
class SpecResult:
    """A test's outcome, one of ENDINGS. `message` is the start of the failure, or the reason it was skipped."""

    name: str
    ending: str
    message: str = ""


def choose(names: Iterable[str], focus: str = "") -> list[str]:
    """The tests whose names match the regular expression, or all of them if there is none."""
    return sorted(name for name in names if re.search(focus, name))


def left_out(names: Iterable[str], reasons: Mapping[str, str] = LEFT_OUT) -> list[SpecResult]:
    """The tests among these that the lab cannot run."""
    return [SpecResult(name, OMITTED, reason) for name in names for part, reason in reasons.items() if part in name]


def pattern(name: str) -> str:
    """A Go regular expression that matches this text literally. Python's re.escape escapes more than Go allows."""
    return SPECIAL.sub(r"\\\1", name)


def read(junit: str, names: Sequence[str]) -> list[SpecResult]:
    """The outcomes of these tests according to the JUnit report, and any other failures in the suite."""
    cases = {_short(case.get("name", "")): case for case in ET.fromstring(junit).iter("testcase")}
    found = [_result(name, cases.get(_short(SPEC + name))) for name in names]
    parts = [
        SpecResult(name, FAILED, _message(case))
        for name, case in cases.items()
        if not name.startswith(SPEC) and case.get("status") in BROKEN
    ]
    return found + parts


def read_printed(output: str, names: Sequence[str]) -> list[SpecResult]:
    """The outcomes of these tests according to the suite's output. There is no report if a test kills the process."""
    passed = set(map(_short, PRINTED.findall(output)))
    return [SpecResult(one, PASSED) if _short(one) in passed else SpecResult(one, FAILED, UNREPORTED) for one in names]


def _short(name: str) -> str:
    """The name up to its tag. The rest ([Serial] and labels) differs between the suite's listing and its report."""
    before, tag, _added = name.partition(TAG)
    return before + tag


def _result(name: str, case: ET.Element | None) -> SpecResult:
    status = "" if case is None else case.get("status", "")
    if case is None or status in BROKEN:
        return SpecResult(name, FAILED, NOT_RUN if case is None else _message(case))
    if status == PASSED:
        return SpecResult(name, PASSED)
    # A test that skips itself gives a reason. The others had not run yet when the suite stopped.
    reason = _skipped(case)
    return SpecResult(name, OMITTED, reason) if reason else SpecResult(name, FAILED, NOT_RUN)


def _skipped(case: ET.Element) -> str:
    skipped = case.find("skipped")
    return "" if skipped is None else skipped.get("message", "").partition(" - ")[2]


def _message(case: ET.Element) -> str:
    """The start of a failure message on one line, without the source location."""
    text = "".join(part.text or "" for part in case if part.tag in {"failure", "error"})
    words = " ".join(re.split(r"^\s*In \[", text, maxsplit=1, flags=re.MULTILINE)[0].split())
    return re.sub(r"^\[\w+\] ", "", words)[:MESSAGE_LENGTH] or f"status {case.get('status')}"


def again(first: Iterable[SpecResult], second: Iterable[SpecResult]) -> list[SpecResult]:
    """The results after rerunning the failed tests one at a time. The first failure's message is kept."""
    passed = {one.name for one in second if one.ending == PASSED}
    return [replace(one, ending=ALONE) if one.ending == FAILED and one.name in passed else one for one in first]


def listing(results: Iterable[SpecResult]) -> str:
    """All tests with their outcomes, failures last."""
    order = sorted(results, key=lambda one: (ENDINGS.index(one.ending), one.name))
    return "\n".join(f"{one.ending:<12} {one.name}" + (f": {one.message}" if one.message else "") for one in order)


def count(results: Iterable[SpecResult]) -> dict[str, int]:
    """The number of tests per outcome."""
    endings = [one.ending for one in results]
    return {ending: endings.count(ending) for ending in ENDINGS}


def describe(passed: int, others: Sequence[SpecResult]) -> str:
    """The outcome of a run, with each test that did not pass outright. Those that did not run are only counted."""
    named = [f"{one.ending}: {one.name} ({one.message})" for one in others if one.message != NOT_RUN]
    not_run = [f"{len(others) - len(named)} did not run"] if len(others) > len(named) else []
    return "; ".join([f"{passed} passed", *not_run, *named])

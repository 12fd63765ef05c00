# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of Kubernetes' conformance suite: which are run, which are left out and why, and how each one ended."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from xml.etree import ElementTree as ET

# The lab cannot run these. Part of a test's name -> why.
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
# Where the suite's own setup and reports fail, no test of it is to blame.
BROKEN = {"failed", "panicked", "timedout", "interrupted", "aborted"}
# A test that has passed, in ginkgo's verbose output. Other endings have a word before the time.
PRINTED = re.compile(r"^• \[[\d.]+ seconds\]\n(.+)$", re.MULTILINE)
UNREPORTED = "it failed or did not end, and the suite wrote no report: see its log"
SPECIAL = re.compile(r"([\\.+*?()|\[\]{}^$])")


@dataclass(frozen=True)
class SpecResult:
    """How a test ended, one of ENDINGS. message: the beginning of its failure, or why it was left out."""

    name: str
    ending: str
    message: str = ""


def choose(names: Iterable[str], focus: str = "") -> list[str]:
    """The tests whose names match this regular expression; without one, all."""
    return sorted(name for name in names if re.search(focus, name))


def left_out(names: Iterable[str], reasons: Mapping[str, str] = LEFT_OUT) -> list[SpecResult]:
    """The tests among these that the lab cannot run."""
    return [SpecResult(name, OMITTED, reason) for name in names for part, reason in reasons.items() if part in name]


def pattern(name: str) -> str:
    """A regular expression of Go that matches this text. Python's re.escape escapes more than Go allows."""
    return SPECIAL.sub(r"\\\1", name)


def read(junit: str, names: Sequence[str]) -> list[SpecResult]:
    """How these tests ended, by the suite's JUnit file, and what else of the suite failed.

    junit: the file's content, "" if the suite has not written one.
    """
    cases = {_short(case.get("name", "")): case for case in (ET.fromstring(junit).iter("testcase") if junit else ())}
    found = [_result(name, cases.get(_short(SPEC + name))) for name in names]
    parts = [
        SpecResult(name, FAILED, _message(case))
        for name, case in cases.items()
        if not name.startswith(SPEC) and case.get("status") in BROKEN
    ]
    return found + parts


def read_printed(output: str, names: Sequence[str]) -> list[SpecResult]:
    """How these tests ended, by what the suite has printed. It writes no report if one test ends its process."""
    passed = set(map(_short, PRINTED.findall(output)))
    return [SpecResult(one, PASSED) if _short(one) in passed else SpecResult(one, FAILED, UNREPORTED) for one in names]


def _short(name: str) -> str:
    """The name up to its tag. What follows differs between the suite's list and its report: [Serial], and labels."""
    before, tag, _added = name.partition(TAG)
    return before + tag


def _result(name: str, case: ET.Element | None) -> SpecResult:
    status = "" if case is None else case.get("status", "")
    if case is None or status in BROKEN:
        return SpecResult(name, FAILED, NOT_RUN if case is None else _message(case))
    if status == PASSED:
        return SpecResult(name, PASSED)
    # A test that skips itself has a reason. The others were still to come when the suite ended.
    reason = _skipped(case)
    return SpecResult(name, OMITTED, reason) if reason else SpecResult(name, FAILED, NOT_RUN)


def _skipped(case: ET.Element) -> str:
    skipped = case.find("skipped")
    return "" if skipped is None else skipped.get("message", "").partition(" - ")[2]


def _message(case: ET.Element) -> str:
    """The beginning of a failure, on one line, without the place in the source."""
    text = "".join(part.text or "" for part in case if part.tag in {"failure", "error"})
    words = " ".join(re.split(r"^\s*In \[", text, maxsplit=1, flags=re.MULTILINE)[0].split())
    return re.sub(r"^\[\w+\] ", "", words)[:MESSAGE_LENGTH] or f"status {case.get('status')}"


def again(first: Iterable[SpecResult], second: Iterable[SpecResult]) -> list[SpecResult]:
    """The results after the failed tests were run again, one at a time. The message stays that of the first failure."""
    passed = {one.name for one in second if one.ending == PASSED}
    return [replace(one, ending=ALONE) if one.ending == FAILED and one.name in passed else one for one in first]


def listing(results: Iterable[SpecResult]) -> str:
    """All tests with their endings, the failures last."""
    order = sorted(results, key=lambda one: (ENDINGS.index(one.ending), one.name))
    return "\n".join(f"{one.ending:<12} {one.name}" + (f": {one.message}" if one.message else "") for one in order)


def count(results: Iterable[SpecResult]) -> dict[str, int]:
    """The number of tests for each ending."""
    endings = [one.ending for one in results]
    return {ending: endings.count(ending) for ending in ENDINGS}

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A repository rule is one test that lists its offenders."""

from __future__ import annotations

import functools
import inspect
import textwrap
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import pytest

from tests.consistency.repo import where

Check = Callable[..., None]


def rule(subjects: Iterable[Any]) -> Callable[[Check], Check]:
    """Turn a check of one file, role or playbook into a test of all of them. Further parameters are fixtures."""
    listed = list(subjects)

    def decorate(check: Check) -> Check:
        @functools.wraps(check)
        def test(**fixtures: Any) -> None:
            assert listed, "the rule has nothing to check"
            offenders = {}
            for subject in listed:
                try:
                    check(subject, **fixtures)
                except (Exception, pytest.fail.Exception) as problem:
                    name = where(subject) if isinstance(subject, Path) else str(subject)
                    offenders[name] = textwrap.indent(f"{type(problem).__name__}: {problem}", "    ")
            details = "".join(f"\n{name}\n{text}" for name, text in offenders.items())
            if offenders:
                pytest.fail(f"{len(offenders)} of {len(listed)} break the rule: {', '.join(offenders)}{details}")

        signature = inspect.signature(check)
        vars(test)["__signature__"] = signature.replace(parameters=list(signature.parameters.values())[1:])
        return test

    return decorate

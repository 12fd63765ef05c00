# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of the diff playbook, as text and as a JSON document. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from fnmatch import fnmatchcase
from typing import Any

from ..common.next_steps import NextStep, Playbook, step_entries
from ..common.report_rows import counted
from .difference import EDITED, MOVE, REPLACE, Difference, Unchecked, grouped, unchecked_lines


def _matches(difference: Difference, pattern: str) -> bool:
    return any(fnmatchcase(name, pattern) for name in (difference.id, f"{difference.host}:{difference.id}"))


@dataclass(frozen=True)
class DriftReport:
    found: Sequence[Difference]
    unchecked: Sequence[Unchecked] = ()
    # The patterns of diff_ignore.
    ignore: Sequence[str] = ()
    notes: Sequence[str] = ()

    @property
    def differences(self) -> list[Difference]:
        return [one for one in self.found if not any(_matches(one, pattern) for pattern in self.ignore)]

    @property
    def is_clean(self) -> bool:
        return not self.differences and not self.unchecked

    def next_step(self, one: Difference, host: str) -> str:
        if one.advice:
            return one.advice
        options = {"nodes": host} if one.playbook in (MOVE, REPLACE) else {}
        return NextStep(Playbook(one.playbook, **options))

    def verdict(self) -> str:
        differences = self.differences
        counts = {
            "manual": sum(one.origin == EDITED for one in differences),
            "ignored": len(self.found) - len(differences),
            "not compared": len(self.unchecked),
        }
        details = ", ".join(f"{number} {label}" for label, number in counts.items() if number)
        summary = counted(len(differences), "difference") if differences else "no differences"
        return f"diff: {summary}{f' ({details})' if details else ''}"

    def _notes(self) -> list[str]:
        unused = [pattern for pattern in self.ignore if not any(_matches(one, pattern) for one in self.found)]
        return [*self.notes, *(f"{pattern} in diff_ignore matches no difference" for pattern in unused)]

    def text(self) -> str:
        """Lines are not wrapped, so that commands can be pasted."""
        lines = []
        for hosts, one in grouped(self.differences):
            lines += [f"{one.id} ({hosts}){', manual change' if one.origin == EDITED else ''}", f"    {one.found}"]
            lines += [f"    To keep it, {one.keep}"] if one.keep else []
            step = self.next_step(one, "NAME" if "," in hosts else hosts)
            lines += [f"    {'To discard it' if one.keep else 'Next'}: {step}"]
        notes = [f"note: {note}" for note in self._notes()]
        return "\n".join([*lines, *unchecked_lines(self.unchecked), *notes, self.verdict()])

    def _rows(self, differences: Iterable[Difference]) -> list[dict[str, Any]]:
        return [
            {
                "id": one.id,
                "host": one.host,
                "found": one.found,
                "manual": one.origin == EDITED,
                "keep": one.keep,
                "playbook": one.playbook,
                **step_entries(self.next_step(one, one.host)),
            }
            for one in sorted(differences, key=lambda one: (one.id, one.host))
        ]

    def document(self) -> dict[str, Any]:
        differences = self.differences
        return {
            "diff": {
                "ok": self.is_clean,
                "differences": self._rows(differences),
                "ignored": self._rows(set(self.found) - set(differences)),
                "unchecked": [asdict(one) for one in self.unchecked],
                "notes": self._notes(),
            }
        }

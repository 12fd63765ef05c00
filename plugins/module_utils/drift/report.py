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

    def _is_ignored(self, difference: Difference) -> bool:
        return any(_matches(difference, pattern) for pattern in self.ignore)

    @property
    def differences(self) -> list[Difference]:
        return [difference for difference in self.found if not self._is_ignored(difference)]

    @property
    def is_clean(self) -> bool:
        return not self.differences and not self.unchecked

    def next_step(self, difference: Difference, host: str) -> str:
        if difference.advice:
            return difference.advice
        options = {"nodes": host} if difference.playbook in (MOVE, REPLACE) else {}
        return NextStep(Playbook(difference.playbook, **options))

    def verdict(self) -> str:
        differences = self.differences
        counts = {
            "manual": sum(difference.origin == EDITED for difference in differences),
            "ignored": len(self.found) - len(differences),
            "not compared": len(self.unchecked),
        }
        details = ", ".join(f"{number} {label}" for label, number in counts.items() if number)
        summary = counted(len(differences), "difference") if differences else "no differences"
        return f"diff: {summary} ({details})" if details else f"diff: {summary}"

    def _notes(self) -> list[str]:
        notes = list(self.notes)
        for pattern in self.ignore:
            if not any(_matches(difference, pattern) for difference in self.found):
                notes.append(f"{pattern} in diff_ignore matches no difference")
        return notes

    def text(self) -> str:
        """Lines are not wrapped, so that commands can be pasted."""
        lines = []
        for hosts, difference in grouped(self.differences):
            origin = ", manual change" if difference.origin == EDITED else ""
            lines += [f"{difference.id} ({hosts}){origin}", f"    {difference.found}"]
            step = self.next_step(difference, "NAME" if "," in hosts else hosts)
            if difference.keep:
                lines += [f"    To keep it, {difference.keep}", f"    To discard it: {step}"]
            else:
                lines.append(f"    Next: {step}")
        notes = [f"note: {note}" for note in self._notes()]
        return "\n".join([*lines, *unchecked_lines(self.unchecked), *notes, self.verdict()])

    def _rows(self, differences: Iterable[Difference]) -> list[dict[str, Any]]:
        return [
            {
                "id": difference.id,
                "host": difference.host,
                "found": difference.found,
                "manual": difference.origin == EDITED,
                "keep": difference.keep,
                "playbook": difference.playbook,
                **step_entries(self.next_step(difference, difference.host)),
            }
            for difference in sorted(differences, key=lambda difference: (difference.id, difference.host))
        ]

    def document(self) -> dict[str, Any]:
        differences = self.differences
        return {
            "diff": {
                "ok": self.is_clean,
                "differences": self._rows(differences),
                "ignored": self._rows(set(self.found) - set(differences)),
                "unchecked": [asdict(part) for part in self.unchecked],
                "notes": self._notes(),
            }
        }

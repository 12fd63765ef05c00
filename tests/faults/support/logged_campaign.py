# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A campaign with numbered steps whose logs can be followed while it runs."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path

from lab.shell import say
from tests.e2e.support import LOGS, Run, Site
from tests.faults.support import logged_run, numbered_steps
from tests.faults.support.cut_points import CutPoint
from tests.faults.support.numbered_steps import NumberedStep, Steps


class LoggedCampaign:
    """Each step has its own log, and all share one for the progress."""

    def __init__(self, site: Site, campaign: str) -> None:
        self.site, self.campaign, self.number = site, campaign, 0

    @property
    def log(self) -> Path:
        """The output of the current step's playbooks."""
        return LOGS / f"{self.campaign}-{self.number:02d}.log"

    def progress(self, text: str) -> None:
        line = f"{time.strftime('%H:%M:%S')} step {self.number}: {' '.join(text.split())}"
        say(line)
        LOGS.mkdir(parents=True, exist_ok=True)
        with (LOGS / f"{self.campaign}.log").open("a", encoding="utf-8") as stream:
            stream.write(f"{line}\n")

    def rows(
        self, groups: Mapping[int, Steps], only: Collection[int], continues_after: Collection[int] = ()
    ) -> Iterator[NumberedStep]:
        """Run the selected steps. A failure stops the run, unless its step is in `continues_after`."""
        for number in [number for number in numbered_steps.numbers(groups) if not only or number in only]:
            self.number = number
            (row,) = numbered_steps.run(self.site, groups, [number])
            verdict = f"FAILED: {row.problem} (see {self.log})" if row.problem else "passed"
            self.progress(f"{row.name}: {verdict} after {row.seconds:.0f} s. {row.note}")
            yield row
            if row.problem and number not in continues_after:
                return

    def play(
        self, playbook: str, *options: str, point: CutPoint | None = None, arguments: Sequence[str] = ()
    ) -> tuple[Run, str]:
        """See logged_run.play."""
        began = time.monotonic()
        self.progress(f"{playbook} starts, see {self.log}")
        run, cause = logged_run.play(self.site, playbook, options, self.log, point, arguments=arguments)
        end = f"was cut at {cause}" if cause else f"ended with status {run.status}"
        self.progress(f"{playbook} {end} after {time.monotonic() - began:.0f} s")
        return run, cause

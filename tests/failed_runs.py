# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the next steps of a real ansible-playbook run, whichever callback prints its output.

subprocess.run(command, env=os.environ | recording(path))
for host, step in next_steps(path):
    follow(host, step.actions)
"""

from __future__ import annotations

import json
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, steps_of_failure


def recording(path: Path) -> dict[str, str]:
    """The environment of a run that records its failures in this file, which is emptied."""
    path.write_text("")
    return {"ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).parent / "callbacks"), "FAILURES_FILE": str(path)}


def next_steps(path: Path) -> list[tuple[str, NextStep]]:
    """Each step with the host that it is about, in the order of the failures. These include rescued ones."""
    failures = map(json.loads, path.read_text().splitlines())
    return [step for host, result in failures for step in steps_of_failure(result, host)]

"""The profile of the campaign `restore`."""

from __future__ import annotations

from tests.faults.recovery import restore_phases

PLAYBOOK = """\
 0:01 Plan           Check etcd and the snapshot (cp1, cp2, cp3)
 0:10 Snapshot       Copy the same snapshot to every member (cp2, cp3)
 0:15 Snapshot       Restore the snapshot next to the current data (cp1, cp2, cp3)
 0:35   ... Restore the snapshot (cp1; running for 0:20)
 0:50 Control plane nodes Start the remaining components (cp1, cp2, cp3)
 1:10 Report         Show the next steps (cp1, cp2, cp3)
 1:11 Finished: 6 hosts
"""


def test_the_playbooks_phases_add_up_to_the_first_write() -> None:
    found = restore_phases.of_playbook(PLAYBOOK, seconds=73, first_write=60)
    assert found == {"Start": 3, "Plan": 9, "Snapshot": 40, "Control plane nodes": 8}


def test_the_script_reports_when_its_phases_end() -> None:
    output = "phase    2.5 copied\nphase   30.0 serving\n"
    assert restore_phases.of_script(output, first_write=28) == {"copied": 2.5, "serving": 25.5}

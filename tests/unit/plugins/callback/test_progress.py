# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress callback in real ansible-playbook runs against local hosts."""

from __future__ import annotations

import os
import pty
import re
import select
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling

ROOT = Path(__file__).parents[4]
HOSTS = """
[all]
h[1:3]
[all:vars]
ansible_connection=local
ansible_python_interpreter={python}
[down]
gone ansible_connection=ssh ansible_ssh_executable={ssh}
"""
SSH = "#!/bin/sh\necho 'ssh: connect to host gone port 22: No route to host' >&2\nexit 255\n"
WARNING_MODULE = """
from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({}, supports_check_mode=True)
module.warn("The disk is slow")
module.deprecate("The option is old", version="9.0.0", collection_name="quorum.kubeadm")
module.exit_json()
"""
PASSING = """
- {name: Start | Check the options, hosts: localhost, tasks: [assert: {that: true}]}
- name: Plan | Check every host
  hosts: h*
  tasks:
    - {name: plan | Show the steps, debug: {msg: [first, second]}, run_once: true}
    - {name: Show a variable, debug: {var: answer}, vars: {answer: 42}}
    - {name: Show items, debug: {msg: "item {{ item }}"}, loop: [1, 2], run_once: true}
    - {debug: {msg: hunter2}, no_log: true}
    - {debug: {msg: ""}}
    - {fail: {msg: ignored}, ignore_errors: true}
    - {warns: {}, run_once: true}
- {name: Empty | Do nothing, hosts: [], tasks: [debug: {}]}
- {name: Start | Check the options, hosts: localhost, tasks: [assert: {that: true}]}
- {name: Plan | Check one again, hosts: h1, tasks: [assert: {that: true}]}
- name: Nodes | Restart one at a time
  hosts: h*
  serial: [1, 2]
  tasks: [{assert: {that: true}, changed_when: inventory_hostname == 'h2'}]
""".replace("hosts: []", "hosts: '{{ [] }}'")
FAILING = """
- name: Plan | Check every host
  hosts: all
  tasks:
    - {name: Probe, ping: {}, when: inventory_hostname == 'gone', ignore_unreachable: true}
    - {name: Connect, ping: {}, when: inventory_hostname == 'gone'}
    - block:
        - {name: Log in, fail: {msg: hunter2}, no_log: true, when: inventory_hostname == 'h1'}
        - {name: Retry, fail: {msg: "{{ item }}"}, loop: [hunter2], no_log: true, when: inventory_hostname == 'h2'}
        - {name: Run, shell: "echo broken >&2; exit 3"}
      rescue: [assert: {that: true}]
    - name: disk | Check the disk
      fail: {msg: "The disk of {{ inventory_hostname }} is full. Next: Free some space"}
"""


class Playbook:
    """Runs a playbook with the repository's ansible.cfg."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "ssh").write_text(SSH)
        (folder / "ssh").chmod(0o755)
        (folder / "hosts").write_text(HOSTS.format(python=sys.executable, ssh=folder / "ssh"))
        (folder / "library").mkdir()
        (folder / "library" / "warns.py").write_text(WARNING_MODULE)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
        self.environment |= {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOME": str(folder / "home")}
        self.environment |= {"ANSIBLE_PROGRESS_HEARTBEAT": "0"}
        self.environment.pop("PYTHONUNBUFFERED", None)

    @contextmanager
    def start(self, plays: str, *words: str, terminal: int | None = None) -> Iterator[subprocess.Popen[str]]:
        (self.folder / "play.yml").write_text(plays)
        with subprocess.Popen(
            [str(Path(sys.executable).parent / "ansible-playbook"), "-i", "hosts", "play.yml", *words],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL if terminal is None else terminal,
            stdout=subprocess.PIPE if terminal is None else terminal,
            stderr=subprocess.PIPE if terminal is None else terminal,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                # Popen would otherwise wait without a limit for a run that hangs.
                process.kill()

    def run(self, plays: str, *words: str) -> tuple[int, list[str], str]:
        """Return the exit status, the stdout lines without their timestamps, and stderr."""
        with self.start(plays, *words) as process:
            out, err = process.communicate(timeout=300)
        assert "callback" not in err.lower(), err
        lines = [" ".join(re.sub(r"^ *\d+:\d\d ", "", line).split()) for line in out.splitlines()]
        return process.returncode, lines, err


@pytest.fixture
def playbook(tmp_path: Path) -> Playbook:
    return Playbook(tmp_path)


@pytest.mark.slow
def test_a_passing_run_prints_phases_batches_messages_and_a_summary(playbook: Playbook) -> None:
    status, lines, err = playbook.run(PASSING)
    assert lines == [
        "Plan Check every host (h1, h2, h3)",
        "Show the steps",
        "first",
        "second",
        "Show a variable (h1, h2, h3)",
        "answer: 42",
        "Show items",
        "item 1",
        "item 2",
        "Nodes Restart one at a time (h1; 1 of 3)",
        "Nodes Restart one at a time (h2, h3; 2-3 of 3)",
        "Finished: 3 hosts; changed h2",
    ]
    assert status == 0
    assert err.count("The disk is slow") == 1
    assert re.search(r"The option is old.*quorum\.kubeadm.*9\.0\.0", err)


@pytest.mark.slow
def test_a_play_without_work_prints_no_line(playbook: Playbook) -> None:
    (playbook.folder / "skipped.yml").write_text("- {assert: {that: true}, when: false}")
    plays = """
    - name: Idle | Skip every task
      hosts: h1
      tasks:
        - {assert: {that: true}, when: false}
        - {assert: {that: true}, loop: []}
        - include_tasks: skipped.yml
        - {import_tasks: skipped.yml}
        - {block: [assert: {that: true}], when: false}
    - name: Busy | Run a conditional task
      hosts: h1
      tasks: [{assert: {that: true}, when: true}]
    - name: Local | Run without an inventory host
      hosts: localhost
      tasks: [assert: {that: true}]
    """
    assert playbook.run(plays)[1] == [
        "Busy Run a conditional task (h1)",
        "Local Run without an inventory host",
        "Finished: 1 host; no changes",
    ]


@pytest.mark.slow
def test_each_error_is_printed_once_and_no_log_is_respected(playbook: Playbook) -> None:
    status, lines, err = playbook.run(FAILING)
    assert status != 0
    output = "\n".join(lines)
    assert "hunter2" not in output + err
    assert "Unreachable, continuing: Probe (gone)\nUNREACHABLE: Connect (gone)\n" in output
    assert "No route to host\nNext: Check that the host is up" in output
    assert "FAILED: Log in (h1)\nThe output is hidden because the task sets no_log." in output
    assert "FAILED: Retry (h2)" in output
    assert "Exit status: 3\nbroken" in output
    assert lines[-5:] == [
        "FAILED: Check the disk (h1, h2, h3)",
        "On h1, and likewise on the other hosts:",
        "The disk of h1 is full.",
        "Next: Free some space",
        "Failed: errors on h1, h2, h3; could not reach gone",
    ]


@pytest.mark.slow
def test_check_and_diff_show_what_would_change(playbook: Playbook) -> None:
    plays = """
    - name: Files | Write
      hosts: h1
      tasks:
        - {name: Write the file, copy: {content: "new text\\n", dest: file}}
        - {name: Write the secret, copy: {content: "hunter2\\n", dest: secret}, no_log: true}
    """
    _status, lines, _err = playbook.run(plays, "--check", "--diff")
    assert "+new text" in lines
    assert "hunter2" not in "".join(lines)
    assert lines[-4:] == [
        "h1: end of diff",
        "Would change: Write the file (h1)",
        "Would change: Write the secret (h1)",
        "Finished (check mode): 1 host; would change h1",
    ]


@pytest.mark.slow
def test_a_dry_run_inside_a_real_run_is_no_change(playbook: Playbook) -> None:
    plays = """
    - name: Files | Write
      hosts: h1:h2
      tasks:
        - {block: [{name: Try, copy: {content: text, dest: file}}], check_mode: true}
        - {name: Write, copy: {content: text, dest: file}, when: inventory_hostname == 'h2'}
    """
    _status, lines, _err = playbook.run(plays, "--diff")
    assert [line for line in lines if line.startswith(("Changed", "Finished"))] == [
        "Changed: Write (h2)",
        "Finished: 2 hosts; changed h2",
    ]


@pytest.mark.slow
def test_verbose_output_is_that_of_the_default_callback(playbook: Playbook) -> None:
    plays = PASSING.replace("hosts: h*", "hosts: h1")
    ours = playbook.run(plays, "-v")
    playbook.environment["ANSIBLE_STDOUT_CALLBACK"] = "default"
    assert ours == playbook.run(plays, "-v")
    assert any(line.startswith("PLAY RECAP") for line in ours[1])


@pytest.mark.slow
def test_the_heartbeat_reaches_a_pipe_during_the_wait(playbook: Playbook) -> None:
    """The task waits for a file that the test creates only after it has read the heartbeat."""
    playbook.environment["ANSIBLE_PROGRESS_HEARTBEAT"] = "0.2"
    plays = "[{name: Wait | Wait, hosts: h1, tasks: [{name: Wait for it, wait_for: {path: done, timeout: 120}}]}]"
    with playbook.start(plays) as process:
        assert process.stdout is not None
        beat = next(line for line in process.stdout if "..." in line)
        (playbook.folder / "done").touch()
        process.communicate(timeout=300)
    assert re.fullmatch(r" *\d+:\d\d +\.\.\. Wait for it \(h1; running for \d+:\d\d\)\n", beat)
    assert process.returncode == 0


def is_running(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


@pytest.mark.slow
def test_ctrl_c_prints_the_errors_that_were_held_back(playbook: Playbook) -> None:
    # h1 fails while h2 is still running. The warning shows that the callback has seen the failure.
    plays = """
    - name: Wait | Wait
      hosts: h1,h2
      tasks:
        - name: Work
          fails_or_waits: {wait: "{{ inventory_hostname == 'h2' }}"}
    """
    (playbook.folder / "library" / "fails_or_waits.py").write_text(
        "import os, time\nfrom ansible.module_utils.basic import AnsibleModule\n"
        "module = AnsibleModule({'wait': {'type': 'bool'}})\ntime.sleep(120 * module.params['wait'])\n"
        "module.warn(f'seen by worker {os.getsid(0)}')\nmodule.fail_json('It broke')\n"
    )
    with playbook.start(plays) as process:
        assert process.stderr is not None
        worker = int(next(line for line in process.stderr if "seen by worker" in line).split()[-1])
        # Ansible hangs if Ctrl-C kills a worker that has sent its result but still holds the lock of the result queue.
        assert not polling.wait(lambda: is_running(worker), 60, 0.05)
        process.send_signal(signal.SIGINT)
        out, _err = process.communicate(timeout=300)
    assert "FAILED: Work (h1)\n        It broke" in out


def read_until(terminal: int, expected: bytes) -> bytes:
    seen = b""
    while expected not in seen:
        assert select.select([terminal], [], [], 300)[0], seen
        seen += os.read(terminal, 4096)
    return seen


@pytest.mark.slow
def test_a_prompt_works_on_a_terminal(playbook: Playbook) -> None:
    plays = """
    - name: Ask | Ask
      hosts: h1
      vars_prompt: [{name: word, prompt: Your word, private: false}]
      tasks: [debug: {msg: "You said {{ word }}"}]
    """
    ours, theirs = pty.openpty()
    with playbook.start(plays, terminal=theirs) as process:
        os.close(theirs)
        read_until(ours, b"Your word")
        os.write(ours, b"yes\n")
        seen = read_until(ours, b"no changes")
        process.wait(timeout=300)
    os.close(ours)
    assert b"You said yes" in seen
    assert re.search(rb"\x1b\[[0-9;]+m *\d+:\d\d Finished", seen), "a terminal gets colors"


@pytest.mark.slow
def test_a_run_finishes_after_the_reader_of_its_output_has_exited(playbook: Playbook) -> None:
    """Steps print through Display, as this action does. Ansible writes that in the thread that collects the results."""
    (playbook.folder / "action_plugins").mkdir()
    (playbook.folder / "action_plugins" / "prints.py").write_text(
        "from ansible.plugins.action import ActionBase\n"
        "class ActionModule(ActionBase):\n"
        "    def run(self, tmp=None, task_vars=None):\n"
        "        self._display.display('x' * 100_000)\n"
        "        return {}\n"
    )
    plays = "- {name: Plan | Print, hosts: h1, tasks: [prints: {}, copy: {content: '', dest: finished}]}"
    with playbook.start(plays) as process:
        assert process.stdout
        process.stdout.close()
        assert process.wait(60) == 0
    assert (playbook.folder / "finished").exists()

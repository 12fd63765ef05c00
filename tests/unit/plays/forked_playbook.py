"""Run ansible-playbook as a fork of a server process that has already imported Ansible.

That import takes almost half of a short run, and loading the plugins much of the rest. When executed as a script, this
file is the server: it reads one run per line and answers with the exit status.
"""

from __future__ import annotations

import gc
import importlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import warnings
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).parents[3]
# Ansible reads its configuration at import time. These settings differ between runs.
PER_RUN_SETTINGS = ("COLLECTIONS_PATHS", "DEFAULT_FORKS", "DEFAULT_LOCAL_TMP")
PRELOAD = "--preload"
_PARENTS: dict[bool, subprocess.Popen[str]] = {}


def run(words: Sequence[str], environment: Mapping[str, str], seconds: int, *, preload: bool) -> tuple[int, str]:
    """Run ansible-playbook with these arguments and return its exit status and output.

    The configuration file of the first run applies to all later runs.
    preload: use a server that has also loaded the collection. All such runs must use the same copy of it.
    """
    if preload not in _PARENTS:
        # The server exits when its standard input closes, at the latest when this process exits.
        argv = [sys.executable, "-P", __file__, *([PRELOAD] if preload else [])]
        started = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment)
        _PARENTS[preload] = started
    parent = _PARENTS[preload]
    assert parent.stdin is not None
    assert parent.stdout is not None
    with tempfile.TemporaryDirectory() as name:
        files = [str(Path(name, part)) for part in ("out", "err")]
        parent.stdin.write(json.dumps([list(words), dict(environment), files, seconds]) + "\n")
        parent.stdin.flush()
        status = int(parent.stdout.readline())
        printed = "".join(Path(file).read_text() for file in files)
    if status == -signal.SIGALRM:
        raise subprocess.TimeoutExpired(list(words), seconds, printed)
    return status, printed


def play(words: Sequence[str], environment: Mapping[str, str], files: Sequence[str], seconds: int) -> int:
    """Run the playbook in the forked process."""
    from ansible import constants  # noqa: PLC0415 - only the server imports Ansible
    from ansible.cli.playbook import PlaybookCLI  # noqa: PLC0415 - as above

    signal.alarm(seconds)
    for number, name in enumerate((os.devnull, *files)):
        os.dup2(os.open(name, os.O_RDWR | os.O_CREAT, 0o600), number)
    os.environ.clear()
    os.environ.update(environment)
    for name in PER_RUN_SETTINGS:
        setattr(constants, name, constants.config.get_config_value(name, variables=vars(constants)))
    os.register_at_fork(after_in_child=skip_retry_delays)
    sys.argv = ["ansible-playbook", *words]
    PlaybookCLI.cli_executor()
    return 0


def skip_retry_delays() -> None:
    """Skip the `delay` between a task's retries in a worker process. Test doubles answer immediately."""
    sleep = time.sleep

    def short_sleep(seconds: Any, /) -> None:
        sleep(seconds if seconds < 1 else 0)

    time.sleep = short_sleep


def load_plugins() -> None:
    """Load the plugins that every run needs. The action `step` imports most of the collection."""
    from ansible.plugins import loader  # noqa: PLC0415 - only the server imports Ansible

    loader.init_plugin_loader()
    warnings.filterwarnings("ignore", "AnsibleCollectionFinder has already been configured")
    for kind in (loader.connection_loader, loader.shell_loader, loader.become_loader):
        list(kind.all(class_only=True))
    for name in ("auto", "host_list", "script", "yaml"):
        loader.inventory_loader.get(name, class_only=True)
    loader.action_loader.get("quorum.kubeadm.step", class_only=True)
    for path in (ROOT / "plugins" / "filter").glob("*.py"):
        importlib.import_module(f"ansible_collections.quorum.kubeadm.plugins.filter.{path.stem}")


def main() -> int:
    """Serve runs one at a time."""
    import ansible.cli.playbook  # noqa: F401, PLC0415 - every fork inherits this import

    sys.path.append(str(ROOT))
    from tests.unit.plays import code_cache  # noqa: PLC0415 - needs the path above

    cache = code_cache.install()
    # The garbage collector writes to every object it visits, which makes each fork copy the page.
    gc.disable()
    if PRELOAD in sys.argv:
        load_plugins()
    gc.freeze()
    for line in iter(sys.stdin.readline, ""):
        child = os.fork()
        if child == 0:
            return play(*json.loads(line))
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        cache.load_journal()
        print(status, flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

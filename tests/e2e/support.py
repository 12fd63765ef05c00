# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A dedicated lab for the tests, playbook runs on it, and a scan for leaked secrets."""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml

from bench.cluster import BenchCluster
from bench.ssh_log import counting_environment
from lab import delivered, publishing
from lab import inventory as lab_inventory
from lab import settings as lab_settings
from lab.podman import exec_argv
from lab.settings import CHECKOUT, Settings
from lab.shell import output
from tests.e2e.observer import ADMIN_CONF, Manifest, Observer, connect
from tests.lanes import KUBE_VERSION, TEST_LAB

PLAYBOOK = Path(sys.executable).parent / "ansible-playbook"
LOGS = CHECKOUT / ".build" / "logs"
MINUTES = 25
TASK = re.compile(r"^TASK \[(.*)\]", re.MULTILINE)
TOKEN = re.compile(r"\b[a-z0-9]{6}\.[a-z0-9]{16}\b")
KEY = re.compile(r"(?<!sha256:)(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])")
PRIVATE = re.compile("|".join(["PRIVATE KEY", *(
    base64.b64encode(f"-----BEGIN {kind}PRIVATE ".encode()).decode()[:28] for kind in ("", "EC ", "RSA ")
)]))  # fmt: skip
# The runtime passes container IDs to CNI plugins in these variables, and iptables inherits them.
RUNTIME_IDS = re.compile(r"\b(?:CNI_CONTAINERID|CNI_ARGS)=\S*")
# The arguments of these processes contain container IDs, which look like keys.
CONTAINERS = re.compile(r"containerd-shim|runc|crun|conmon|podman|netavark|aardvark|fuse-overlayfs|/opt/cni/bin")


@dataclass(frozen=True)
class Run:
    """One playbook run: its exit status, its output, the call budget report and the verify report."""

    status: int
    text: str
    budget: dict[str, Any]
    verify: dict[str, Any]

    def changed(self) -> dict[str, int]:
        """Return the number of changed tasks for each host that has any."""
        return {host: int(row["changed"]) for host, row in self.budget["hosts"].items() if row["changed"]}

    def changed_tasks(self) -> list[str]:
        """Return the names of the tasks that reported a change."""
        _before, *parts = TASK.split(self.text)
        return [name for name, results in zip(parts[::2], parts[1::2], strict=True) if "\nchanged: " in results]

    def calls(self) -> dict[str, int]:
        """Return the number of remote calls for each host that has any."""
        return {host: int(row["remote_calls"]) for host, row in self.budget["hosts"].items() if row["remote_calls"]}

    def problem(self) -> str:
        """Return why the run failed, or "" if it succeeded."""
        return (first_errors(self.text) or f"status {self.status}") if self.status else ""

    def end(self) -> str:
        """Return the end of the output, for an assertion message."""
        return self.text[-6000:]


def extra_vars(*variables: str) -> list[str]:
    """The arguments that pass these variables to ansible-playbook."""
    return [word for variable in variables for word in ("-e", variable)]


def first_errors(text: str) -> str:
    """Return the first errors in a playbook's output, shortened to fit a table."""
    failing = [line for line in text.splitlines() if line.startswith(("FATAL", "fatal:", "[ERROR]", "FAIL"))]
    return " ".join(failing[:2])[:300]


def save_run(argv: Sequence[str], text: str) -> None:
    """Keep the command line and the output of a playbook in .build/logs/runs, under the time at which it ended."""
    path = LOGS / "runs" / f"{datetime.now(UTC):%m%d-%H%M%S}-{Path(argv[1]).name.removesuffix('.yml')}.log"
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a", encoding="utf-8") as stream:
        stream.write(f"$ {shlex.join(argv)}\n{text}")


def run_in_time(argv: list[str], env: dict[str, str], seconds: float) -> subprocess.CompletedProcess[str]:
    """Run ansible-playbook. On timeout, report the load and the last task, to tell a slow run from a hung one."""
    try:
        return subprocess.run(
            argv, cwd=CHECKOUT, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            encoding="utf-8", timeout=seconds, check=False,
        )  # fmt: skip
    except subprocess.TimeoutExpired as exc:
        text = (exc.output or b"").decode("utf-8", "replace")
        task = (TASK.findall(text) or ["none"])[-1]
        raise TimeoutError(
            f"not ended after {seconds:g} s, at a load of {os.getloadavg()[1]:.0f}; last task: {task}\n{text[-6000:]}"
        ) from None


def own_lab(name: str = TEST_LAB) -> Settings:
    """Return the settings of a test lab. LAB_NAME is ignored, so that the user's own lab is never touched."""
    # Each node gets one CPU, so that a busy node cannot starve the others on a two-core host.
    return lab_settings.load({"LAB_CPUS": "1", **os.environ, "LAB_NAME": name})


class Site:
    """A lab and its inventory.

    public: install from the mock upstream server as a sudo user, instead of from a bundle as root. See `provision`.
    """

    def __init__(
        self, settings: Settings, names: Iterable[str], work: Path, version: str = KUBE_VERSION, *, public: bool = False
    ) -> None:
        self.cluster = BenchCluster(settings, list(names), "e2e")
        self.version = version
        # Whether every run gets the version on its command line.
        self.passes_version = True
        self.settings = settings
        self.work = work
        # The control plane that provides admin.conf and runs kubectl. It must be up.
        self.admin = "cp2"
        # Every run gets these extra variables, and this directory in the controller's PATH.
        self.variables: dict[str, Any] = {}
        self.programs = ""
        self.minutes = MINUTES
        self.public = public
        # The releases that the mock upstream serves, and the password of the sudo user that `provision` creates.
        self.releases: tuple[str, ...] = (version or KUBE_VERSION, KUBE_VERSION)
        self.password = delivered.PASSWORD

    @property
    def inventory(self) -> Path:
        return self.cluster.work / "inventory"

    @property
    def haproxy_nodes(self) -> list[str]:
        """The nodes whose HAProxy is in front of the API servers."""
        return self.cluster.groups.get("lb", [])

    def provision(self, names: Sequence[str] = ()) -> None:
        """Prepare these nodes, or all, for the public source, and write the inventory. Does nothing for a bundle.

        Call it after nodes were created, and after a container has started again. It is safe to repeat.
        """
        if self.public:
            upstream = publishing.ensure(self.settings, *self.releases)
            delivered.use_upstream(upstream, names or self.cluster.names, self.password)
            lab_inventory.write(self.settings, self.inventory, delivered.upstream_variables(upstream, self.password))

    def edit(self, *changes: Callable[[dict[str, Any]], None]) -> Path:
        """Write a modified copy of the inventory to a new directory. It uses the same kubeconfig."""
        content = yaml.safe_load((self.inventory / "hosts.yml").read_text(encoding="utf-8"))
        content["all"]["vars"]["kube_kubeconfig"] = str(self.cluster.kubeconfig)
        for change in changes:
            change(content["all"]["children"])
        directory = Path(tempfile.mkdtemp(dir=self.work))
        (directory / "group_vars").symlink_to(CHECKOUT / "inventories" / "lab" / "group_vars")
        (directory / "hosts.yml").write_text(yaml.safe_dump(content, sort_keys=False), encoding="utf-8")
        return directory

    def command(self, playbook: str, *arguments: str, inventory: Path | None = None) -> list[str]:
        """The command line of a run. playbook: a path, or a name with or without the collection's."""
        argv = [str(PLAYBOOK), playbook if "." in playbook else f"playbooks/{playbook}.yml"]
        argv += ["-i", str(inventory or self.inventory)]
        argv += ["-e", f"kube_version={self.version}"] if self.version and self.passes_version else []
        argv += ["-e", json.dumps(self.variables)] if self.variables else []
        return [*argv, *arguments]

    def environment(self, sockets: str | Path, callback: str = "default") -> dict[str, str]:
        """The environment of a run. Only the default stdout callback prints every task name and result."""
        return {
            **os.environ,
            "ANSIBLE_STDOUT_CALLBACK": callback,
            "ANSIBLE_SSH_CONTROL_PATH_DIR": str(sockets),
            "ANSIBLE_NOCOLOR": "1",
            "PYTHONUNBUFFERED": "1",
            "PATH": os.pathsep.join(filter(None, (self.programs, os.environ["PATH"]))),
        }

    def play(
        self,
        playbook: str,
        *arguments: str,
        inventory: Path | None = None,
        callback: str = "default",
        environment: Mapping[str, str] | None = None,
    ) -> Run:
        """Run a playbook and wait for it. environment: further variables for the run."""
        with tempfile.TemporaryDirectory(dir=self.work) as folder:
            budget, verify = Path(folder, "budget.json"), Path(folder, "verify.json")
            argv = self.command(playbook, *arguments, inventory=inventory)
            env = self.environment(folder, callback) | counting_environment(budget) | dict(environment or {})
            # The old name reaches only verify, so a test can still pass output_file to diff.
            ended = run_in_time([*argv, "-e", f"verify_output_file={verify}"], env, 60 * self.minutes)
            save_run(argv, ended.stdout)
            return Run(ended.returncode, ended.stdout, _read(budget), _read(verify).get("verify", {}))

    def on(self, node: str, *argv: str) -> str:
        """Run a command on a node and return its output."""
        return output(exec_argv(self.settings, node, list(argv)))

    def save(self, target: Path, node: str, script: str) -> None:
        """Run a script on a node, and save its output in a file with mode 0600."""
        target.touch(mode=0o600)
        argv = exec_argv(self.settings, node, ["sh", "-c", script])
        target.write_bytes(subprocess.run(argv, check=True, capture_output=True).stdout)

    def api(self, node: str = "", server: str = "", retries: int = 3) -> AbstractContextManager[Observer]:
        """Connect the official client with a control plane's admin.conf, through the VIP unless `server` is given.

        A node's local proxy cannot be reached from here, so that control plane's own API server replaces it.
        """
        node = node or self.admin
        kubeconfig = self.on(node, "cat", ADMIN_CONF)
        if not server and "server: https://127.0.0.1:" in kubeconfig:
            server = f"https://{self.settings.node(node).address}:6443"
        return connect(kubeconfig, server, retries)

    def kubectl(self, *words: str) -> str:
        """Run kubectl on the admin node. This is for the fault campaigns: end-to-end tests use `api`."""
        return self.kubectl_from(self.admin, *words)

    def kubectl_from(self, node: str, *words: str) -> str:
        """Run kubectl on this control plane. It connects through the VIP."""
        return self.on(node, "kubectl", "--kubeconfig", ADMIN_CONF, *words)

    def get(self, *words: str) -> Any:
        """The parsed output of `kubectl get`."""
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def apply(self, *objects: Manifest) -> None:
        """Run `kubectl apply` on the admin node. The objects are on a command line, so they must not be secret."""
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.on(self.admin, "sh", "-c", f'printf %s "$0" | kubectl --kubeconfig {ADMIN_CONF} apply -f -', text)


def _read(path: Path) -> dict[str, Any]:
    return json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}


class ProcessWatch:
    """Repeatedly scans the command line and environment of every process for secrets, including those in the nodes."""

    def __init__(self, *known_secrets: str) -> None:
        self.seen: set[str] = set()
        self._known_secrets = known_secrets
        self.scans = 0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> ProcessWatch:
        self._thread.start()
        return self

    def __exit__(self, *_exc: object) -> None:
        self._stop.set()
        self._thread.join()

    def _run(self) -> None:
        # Most processes are the same in every scan, and searching them again would take much of a core.
        searched: set[tuple[str, str]] = set()
        while not self._stop.wait(0.1):
            self.scans += 1
            for pid in filter(str.isdigit, os.listdir("/proc")):
                command = _words(f"/proc/{pid}/cmdline")
                # A process that is still starting has no command line yet. The next scan covers it.
                if command and not CONTAINERS.search(command.partition(" ")[0]):
                    process = command, _words(f"/proc/{pid}/environ")
                    if process not in searched:
                        searched.add(process)
                        self._search(*process)

    def _search(self, command: str, environment: str) -> None:
        text = f"{command} {RUNTIME_IDS.sub('', environment)}"
        secrets = [*secrets_in(text), *(secret for secret in self._known_secrets if secret in text)]
        self.seen.update(f"{command[:60]}: {found}" for found in secrets)


def _words(path: str) -> str:
    try:
        with open(path, "rb", buffering=0) as stream:
            return stream.read().replace(b"\0", b" ").decode("utf-8", "replace")
    except OSError:  # the process has exited
        return ""


def secrets_in(text: str, known: Iterable[str] = ()) -> list[str]:
    """Find strings that look like bootstrap tokens, certificate keys or private keys. `known` digests are ignored."""
    public = set(known)
    found = [match for match in TOKEN.findall(text) if not match.startswith("abcdef.")]
    found += [match for match in KEY.findall(text) if match not in public]
    return found + PRIVATE.findall(text)

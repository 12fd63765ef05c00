# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane in private mount, network and PID namespaces, with a minimal kubelet that runs static pods.

    unshare --mount --net --pid --fork --mount-proc --kill-child python -m tests.integration.lone_host < order.json

It reads a list of commands, runs them and prints their output. Nothing is left behind when it exits.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

MANIFESTS = Path("/etc/kubernetes/manifests")
OWN = ("/etc/kubernetes", "/var/lib/etcd", "/var/lib/quorum-kubeadm", "/run/quorum-kubeadm", "/run/containerd", "/mnt")
BUNDLES = Path("/run/containerd/io.containerd.runtime.v2.task/k8s.io")
LOOK_SECONDS = 0.3
# The timeout for a command, and how long it keeps running after printing the text that triggers its kill.
SECONDS, GRACE = 240, 0.3
SYSTEMCTL = """#!/bin/sh
echo "$*" >> /mnt/systemctl.log
case "$*" in
*show*) printf 'Id=kubelet.service\\nLoadState=loaded\\nActiveState=active\\nUnitFileState=enabled\\nMainPID=1\\n' ;;
esac
"""


def mount(*words: str) -> None:
    subprocess.run(["mount", *words], check=True)


def furnish(order: dict[str, Any]) -> None:
    """Set up this machine's private directories and add binaries next to the existing ones."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name in OWN:
        os.makedirs(name, exist_ok=True)
        mount("-t", "tmpfs", "none", name)
    upper, work = Path("/mnt/upper"), Path("/mnt/work")
    upper.mkdir()
    work.mkdir()
    for program in order["programs"]:
        shutil.copy(program, upper)
    (upper / "systemctl").write_text(SYSTEMCTL)
    (upper / "systemctl").chmod(0o755)
    mount("-t", "overlay", "none", "-o", f"lowerdir=/usr/bin,upperdir={upper},workdir={work}", "/usr/bin")
    for source, target in order["files"].items():
        shutil.copytree(source, target, dirs_exist_ok=True)


class Kubelet(threading.Thread):
    """Starts a manifest's command when the manifest appears, and stops it when the manifest is removed."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def run(self) -> None:
        while True:
            have = {}
            for path in MANIFESTS.glob("[!.]*.yaml"):
                with contextlib.suppress(FileNotFoundError):
                    have[path.stem] = path.read_text()
            for name in [name for name in self.running if name not in have]:
                self.running[name].terminate()
                self.running.pop(name).wait()
            for name, text in have.items():
                if name not in self.running or self.running[name].poll() is not None:
                    self.running[name] = self.begin(name, text)
            time.sleep(LOOK_SECONDS)

    def begin(self, name: str, text: str) -> subprocess.Popen[bytes]:
        program, *argv = re.findall(r"^    - (.*)$", text, re.MULTILINE)
        with open(f"/mnt/{name}.log", "ab") as log:
            process = subprocess.Popen([name, *argv], executable=program, stdout=log, stderr=log)
        show_as_container(process.pid, name, [program, *argv])
        return process


def show_as_container(pid: int, name: str, argv: list[str]) -> None:
    """Give the process containerd's bundle, and cover its cgroup file in this mount namespace."""
    bundle, uid = BUNDLES / f"{pid:064x}", f"{pid:032x}"
    bundle.mkdir(parents=True)
    cri = {"container-name": name, "sandbox-name": f"{name}-cp1", "sandbox-namespace": "kube-system"}
    annotations = {f"io.kubernetes.cri.{key}": value for key, value in cri.items()}
    (bundle / "config.json").write_text(json.dumps({"process": {"args": argv}, "annotations": annotations}))
    (bundle / "cgroup").write_text(f"0::/kubepods/pod{uid}/{bundle.name}\n")
    # This fails if the process has already exited.
    subprocess.run(["mount", "--bind", bundle / "cgroup", f"/proc/{pid}/cgroup"], check=False, capture_output=True)


def obey(command: dict[str, Any]) -> dict[str, Any]:
    """Run a command to completion, or kill its process group shortly after it prints the given text."""
    process = subprocess.Popen(
        command["argv"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True
    )
    timer = threading.Timer(SECONDS, lambda: os.killpg(process.pid, signal.SIGKILL))
    timer.start()
    said = []
    assert process.stdout is not None
    for line in process.stdout:
        said.append(line)
        if command.get("kill_at") and command["kill_at"] in line:
            time.sleep(GRACE)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            break
    process.stdout.close()
    process.wait()
    timer.cancel()
    return {"code": process.returncode, "said": "".join(said)}


def main() -> None:
    """Read the commands, run them and print the results."""
    order = json.load(sys.stdin)
    furnish(order)
    Kubelet().start()
    answers = [obey(command) for command in order["commands"]]
    logs = {path.stem: path.read_text(errors="replace")[-3000:] for path in Path("/mnt").glob("*.log")}
    json.dump({"answers": answers, "logs": logs}, sys.stdout)


if __name__ == "__main__":
    main()

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a machine's secrets as JSON, or the places where known secrets occur on it.

The script is sent over standard input, preceded by the known secrets as `KNOWN`, so that the search itself never puts a
secret on a command line or in a persistent file. It needs the Python standard library, grep and journalctl.
"""

from __future__ import annotations

import base64
import glob
import json
import os
import re
import shutil
import stat
import subprocess
import tempfile

KNOWN: list[str] = globals().get("KNOWN") or []
PEM = re.compile(r"-----BEGIN (?:EC |RSA )?PRIVATE KEY-----\s+(.+?)\s+-----END", re.DOTALL)
CLIENT = re.compile(r"client-key-data: (\S+)")
KEYS = ("/etc/kubernetes/pki/*.key", "/etc/kubernetes/pki/etcd/*.key", "/var/lib/kubelet/pki/*.pem")
ENCRYPTION = "/etc/kubernetes/encryption/config.yaml"
TOKENS = (
    "kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=5s", "-n", "kube-system", "get", "secrets",
    "--field-selector=type=bootstrap.kubernetes.io/token", "-o", "jsonpath={.items[*].data.token-secret}",
)  # fmt: skip
SEARCHED = ("/etc", "/home", "/opt", "/root", "/run", "/srv", "/tmp", "/var")
# Images, and containers, which see the machine's own files.
IMAGES = ("containerd", "containers", "bundles")
# Longer keys are RSA and begin with the modulus, which is public.
SHORT = 5


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as stream:
        return stream.read()


def key_lines(text: str) -> set[str]:
    """One line of secret key material from each private key."""
    bodies = [found.split() for found in PEM.findall(text)]
    return {body[0 if len(body) < SHORT else len(body) // 2] for body in bodies}


def kubeconfig_lines(text: str) -> set[str]:
    """Like key_lines, for the key in a kubeconfig: both in its kubeconfig encoding and as in a PEM file."""
    found = set()
    for value in CLIENT.findall(text):
        pem = base64.b64decode(value).decode()
        at = 48 if len(pem.splitlines()) < SHORT + 2 else len(value) // 8 * 4
        found |= {value[at : at + 60], *key_lines(pem)}
    return found


def secrets() -> set[str]:
    """The secrets in their expected files on this machine, plus bootstrap tokens if the API responds."""
    found: set[str] = set()
    for pattern in KEYS:
        found = found.union(*(key_lines(read(path)) for path in glob.glob(pattern)))
    found = found.union(*(kubeconfig_lines(read(path)) for path in glob.glob("/etc/kubernetes/*.conf")))
    if os.path.exists(ENCRYPTION):
        (entry,) = json.loads(read(ENCRYPTION))["resources"]
        found |= {key["secret"] for key in entry["providers"][0]["secretbox"]["keys"]}
    if os.path.exists("/etc/kubernetes/admin.conf"):
        told = subprocess.run(TOKENS, capture_output=True, text=True, timeout=30, check=False).stdout
        found |= {base64.b64decode(value).decode() for value in told.split()}
    return found


def is_private(path: str) -> bool:
    """Whether only the owner can read the file."""
    mode = os.stat(path).st_mode
    return not mode & (stat.S_IRWXG | stat.S_IRWXO)


def write_processes(folder: str) -> None:
    """Write the command line and environment of every process to a file named after its program."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as line, open(f"/proc/{pid}/environ", "rb") as environment:
                text = line.read() + b"\n" + environment.read()
            name = re.sub(r"\W", "-", read(f"/proc/{pid}/comm").strip())
        except OSError:  # the process has exited
            continue
        with open(f"{folder}/process-{name}-{pid}", "wb") as stream:
            stream.write(text.replace(b"\0", b" "))


def find_secrets(known: list[str]) -> dict[str, bool]:
    """Files, journal and processes that contain one of these secrets, and whether only the owner can read the file."""
    folder = tempfile.mkdtemp(dir="/run")
    try:
        with open(f"{folder}/journal", "wb") as stream:
            subprocess.run(["journalctl", "--no-pager", "-q", "-o", "cat"], stdout=stream, check=True)
        write_processes(folder)
        argv = ["grep", "-rlaF", "-D", "skip", "-f", "-", *(f"--exclude-dir={name}" for name in IMAGES), *SEARCHED]
        told = subprocess.run(argv, input="\n".join(known), capture_output=True, text=True, check=False).stdout
        found = {path: is_private(path) for path in told.splitlines() if os.path.exists(path)}
        return {path.replace(folder, "now:"): private for path, private in found.items()}
    finally:
        shutil.rmtree(folder)


if __name__ == "__main__":
    print(json.dumps(find_secrets(KNOWN) if KNOWN else sorted(secrets())))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect one host's part of a support bundle. Only what these tables list is collected."""

from __future__ import annotations

import glob
import gzip
import math
import os
import re
import zlib
from collections.abc import Iterable, Iterator, Sequence

from ..common.paths import STATIC_PODS
from ..common.secret_text import hide_directives, hide_shapes
from ..common.times import try_parse_time
from ..host.host import Host
from .contents import BundlePart, TimeSpan, fit, last_lines
from .redaction import credentials_in, value_redactor

# These separate a name from its value with spaces.
DIRECTIVE_FILES = ("/etc/haproxy/haproxy.cfg", "/etc/keepalived/keepalived.conf")
CONFIGURATION = (
    *DIRECTIVE_FILES,
    "/etc/cni/net.d/*.conf",
    "/etc/cni/net.d/*.conflist",
    "/etc/containerd/conf.d/*.toml",
    "/etc/containerd/config.toml",
    "/etc/default/kubelet",
    "/etc/etcd/etcd.env",
    "/etc/hosts",
    "/etc/os-release",
    "/etc/resolv.conf",
    "/etc/sysconfig/kubelet",
    "/var/lib/kubelet/config.d/*.conf",
    "/var/lib/kubelet/config.yaml",
    "/var/lib/kubelet/kubeadm-flags.env",
    *(f"{STATIC_PODS}/{pod}.yaml" for pod in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")),
)
# These are never collected. They are read to recognize their credentials in the logs.
CREDENTIAL_FILES = (
    "/etc/containerd/certs.d/*/hosts.toml",
    "/etc/default/quorum-kubeadm-proxy",
    "/etc/kubernetes/*.conf",
    "/etc/kubernetes/encryption/*.yaml",
    "/etc/quorum-kubeadm/etcd-backup.json",
    "/var/lib/kubelet/config.json",
)
# The whole journal would include sudo's command lines and the arguments of Ansible's modules.
JOURNALS = {
    **{unit: ("--unit", unit) for unit in ("containerd", "etcd", "haproxy", "keepalived", "kubelet")},
    "kernel": ("_TRANSPORT=kernel",),
    "quorum-kubeadm": ("--unit", "quorum-kubeadm-*"),
    "time": ("--unit", "chrony", "--unit", "chronyd", "--unit", "systemd-timesyncd"),
}
# No command prints the arguments or the environment of a process.
COMMANDS = {
    "addresses": "ip address",
    "containers": "ctr --namespace k8s.io tasks list",
    "disks": "df --local --human-readable --exclude-type=tmpfs --exclude-type=overlay",
    "failed-units": "systemctl --failed --no-pager",
    "inodes": "df --local --inodes --exclude-type=tmpfs --exclude-type=overlay",
    "links": "ip -details -statistics link",
    "listening": "ss --listening --tcp --udp --numeric --processes",
    "memory": "free --mebi",
    "nftables": "nft list ruleset",
    "processes": "ps -eo pid,ppid,stat,pcpu,rss,etime,comm",
    "routes": "ip route show table all",
    "uptime": "uptime",
}
POD_LOGS = "/var/log/pods"
COMMAND_SECONDS, JOURNAL_SECONDS = 5, 30
NOT_INSTALLED = 127
# journalctl fails with this if a pattern matches no unit.
NO_SUCH_UNIT = "Failed to add filter for units"
# A journal entry has at least this many bytes, so more entries than the limit divided by it cannot fit.
ENTRY_BYTES = 100
# The runtime splits a long line into records with the tag P, which could split a secret too.
PARTIAL_RECORD = re.compile(r"(?m)^(\S+ std(?:out|err)) P (.*)\n\S+ std(?:out|err) ([PF]) ")


def _paths(host: Host, patterns: Iterable[str]) -> list[str]:
    matches = (path for pattern in patterns for path in glob.glob(glob.escape(host.root) + pattern))
    return sorted(path[len(host.root) :] for path in matches if os.path.isfile(path))


def _run(host: Host, commands: dict[str, list[str]], seconds: float, gaps: list[str]) -> Iterator[tuple[str, str]]:
    for name, argv in commands.items():
        result = host.run(argv, seconds)
        if result.code not in (0, NOT_INSTALLED) and NO_SUCH_UNIT not in result.err:
            gaps.append(f"{name}: {' '.join(result.err.split())}")
        if result.out:
            yield name, result.out


def _journals(host: Host, span: TimeSpan, limit: int, gaps: list[str]) -> Iterator[tuple[str, str]]:
    options = ["--quiet", "--no-pager", "--utc", "--output=short-iso-precise", f"--since=@{max(span.since, 0):.0f}"]
    options += [] if math.isinf(span.until) else [f"--until=@{max(span.until, 0):.0f}"]
    # Without --reverse, some versions count the lines from the start of the time span.
    options += ["--reverse", f"--lines={limit // ENTRY_BYTES}"]
    commands = {f"journal/{name}.log": ["journalctl", *options, *match] for name, match in JOURNALS.items()}
    for name, text in _run(host, commands, JOURNAL_SECONDS, gaps):
        # The further lines of an entry are indented.
        yield name, "\n".join(reversed(re.split(r"\n(?=\S)", text.rstrip("\n")))) + "\n"


def lines_within(text: str, span: TimeSpan) -> str:
    """The lines of a container's log that were written in the time span."""
    joined = 1
    while joined:
        text, joined = PARTIAL_RECORD.subn(r"\1 \3 \2", text)
    stamped = ((try_parse_time(line.partition(" ")[0]), line) for line in text.split("\n"))
    return "".join(f"{line}\n" for time, line in stamped if time and span.since <= time.timestamp() <= span.until)


def _pod_logs(host: Host, namespaces: Sequence[str], span: TimeSpan, gaps: list[str]) -> Iterator[tuple[str, str]]:
    """Reads the files, so that neither the API nor the container runtime has to work. Includes rotated files."""
    for path in _paths(host, (f"{POD_LOGS}/{glob.escape(namespace)}_*/*/*.log*" for namespace in namespaces)):
        try:
            if os.path.getmtime(host.real(path)) >= span.since:
                data = host.read_bytes(path) or b""
                text = (gzip.decompress(data) if path.endswith(".gz") else data).decode("utf-8", "replace")
                yield "pods" + path.removeprefix(POD_LOGS).removesuffix(".gz"), lines_within(text, span)
        except (OSError, EOFError, zlib.error) as exc:
            gaps.append(f"{path}: {exc}")


def collect_host(host: Host, span: TimeSpan, namespaces: Sequence[str], limit: int) -> BundlePart:
    """Secrets are removed here, so that they do not leave the host. limit: the size of all files, in bytes."""
    gaps: list[str] = []
    configuration = {path: host.read_text(path, limit) or "" for path in _paths(host, CONFIGURATION)}
    private = [host.read_text(path) or "" for path in _paths(host, CREDENTIAL_FILES)]
    redactor = value_redactor(secret for text in (*private, *configuration.values()) for secret in credentials_in(text))
    configuration |= {path: hide_directives(configuration[path]) for path in DIRECTIVE_FILES if path in configuration}
    commands = {f"state/{name}.txt": command.split() for name, command in COMMANDS.items()}
    sources = (
        ((f"files{path}", text) for path, text in configuration.items()),
        _run(host, commands, COMMAND_SECONDS, gaps),
        _journals(host, span, limit, gaps),
        _pod_logs(host, namespaces, span, gaps),
    )
    # Cutting first bounds the memory and the time that the patterns take on a host that is already in trouble.
    files = fit({name: last_lines(text, limit) for source in sources for name, text in source if text}, limit)
    return BundlePart({name: hide_shapes(redactor.text(text), keep_ids=True) for name, text in files.items()}, gaps)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Guard a stacked etcd member's manifest, so that the member never starts without its data. Pure.

etcd reads its --initial-cluster flags only when it finds no write-ahead log. With the flags that kubeadm writes, the
first control plane node then bootstraps a new, empty cluster. The node that joined last gets its old member ID back and
votes, even though it has lost writes that it acknowledged. With --initial-cluster-state=existing and only itself
listed, a member has no peer to join, so it exits.
"""

from __future__ import annotations

import re

from .manifest_flags import flag, with_lines_after, without_flags

# The possible behaviors of a member that starts without its data.
REFUSES, BOOTSTRAPS, REJOINS = "refuses", "bootstraps", "rejoins"
PEER_FLAG = "initial-advertise-peer-urls"
INITIAL_FLAGS = ("initial-cluster", "initial-cluster-state")
# node_reset reads this comment to find the other members.
JOINED = "# Joined with --initial-cluster="
JOINED_LINE = re.compile(rf"^ *{JOINED}(\S+)\n", re.MULTILINE)
METADATA = re.compile(r"^metadata:(?:[ \t\r]*(?:#.*)?\n)+(?=( +)\w)", re.MULTILINE)
UID_NOTE = (
    "# quorum.kubeadm set this UID to change the --initial-cluster flags without restarting etcd.",
    "# Delete the uid line when you edit this file. Otherwise the kubelet does not restart etcd to apply your edit.",
)
UID_LINE = re.compile(r"^ +uid: .*\n", re.MULTILINE)
UID_NOTE_LINES = re.compile(rf"^ +(?:{'|'.join(map(re.escape, UID_NOTE))})\n", re.MULTILINE)


def start_without_data(manifest: str) -> str:
    """The member's behavior if started without its data: REFUSES, BOOTSTRAPS or REJOINS."""
    if flag(manifest, "initial-cluster-state") != "existing":
        return BOOTSTRAPS
    names = {entry.partition("=")[0] for entry in flag(manifest, "initial-cluster").split(",")}
    return REJOINS if len(names) > 1 else REFUSES


def joined_with(manifest: str) -> str:
    """The member list at the time this member joined. Empty for the member that bootstrapped the cluster."""
    if start_without_data(manifest) == REJOINS:
        return flag(manifest, "initial-cluster")
    found = JOINED_LINE.search(manifest)
    return found.group(1) if found else ""


def with_guard(manifest: str, members: str = "") -> str:
    """The guarded manifest. It is unchanged if it does not name the member and its peer URL in kubeadm's format.

    members: the result of joined_with for the manifest that this one replaces.
    """
    name, urls = flag(manifest, "name"), flag(manifest, PEER_FLAG)
    if start_without_data(manifest) == REFUSES or not name or not urls:
        return manifest
    members = members or joined_with(manifest)
    alone = ",".join(f"{name}={url}" for url in urls.split(","))
    lines = [f"{JOINED}{members}"] if members else []
    lines += [f"- --initial-cluster={alone}", "- --initial-cluster-state=existing"]
    guarded = with_lines_after(JOINED_LINE.sub("", without_flags(manifest, INITIAL_FLAGS)), PEER_FLAG, lines)
    return guarded if start_without_data(guarded) == REFUSES else manifest


def has_uid(manifest: str) -> bool:
    return bool(UID_LINE.search(manifest))


def with_uid(manifest: str, uid: str) -> str:
    """The manifest with a fixed pod UID.

    The kubelet derives a static pod's UID from its manifest, so any change replaces the pod. If the manifest has the
    UID of the running pod, the kubelet updates that pod instead. It restarts a container only for a new name or image,
    and uses the new command at the container's next start.
    """
    if has_uid(manifest):
        return manifest
    lines = (*UID_NOTE, f'uid: "{uid}"')
    return METADATA.sub(
        lambda found: found.group(0) + "".join(f"{found.group(1)}{line}\n" for line in lines),
        UID_NOTE_LINES.sub("", manifest),
        count=1,
    )


def without_guard(manifest: str) -> str:
    """The part of the manifest that matters to a member that has its data."""
    for pattern in (JOINED_LINE, UID_LINE, UID_NOTE_LINES):
        manifest = pattern.sub("", manifest)
    return without_flags(manifest, INITIAL_FLAGS)

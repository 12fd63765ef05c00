"""Each path that the roles write on a host has a parent directory, and is listed in the manual."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from tests.consistency.repo import ROOT, tasks, where

# Every supported host has these.
STANDARD = {"/etc", "/etc/systemd", "/etc/systemd/system", "/run", "/usr/local/lib", "/var/lib"}
# containerd creates the first when it starts. The kubelet role, or kubeadm on an adopted node, creates the second.
EARLIER = {"/etc/cni", "/etc/kubernetes"}


def test_the_parent_of_each_directory_exists_or_is_listed() -> None:
    """host_config creates no parent directories, and the rehearsals replace it with a double that does not notice."""
    orphans = []
    for file in sorted([*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("playbooks/tasks/**/*.yml")]):
        for task in tasks(file):
            listed = task.get("quorum.kubeadm.host_config", {}).get("directories")
            paths = [entry["path"] for entry in listed] if isinstance(listed, list) else []
            literal = [PurePosixPath(path) for path in paths if "{{" not in path]
            known = {*STANDARD, *EARLIER, *paths}
            orphans += [f"{where(file)}: {path}" for path in literal if str(path.parent) not in known]
    assert not orphans


def is_documented(path: str) -> bool:
    """Whether the page names the path or a directory above it. A unit needs a row of its own."""
    names = re.findall(r"`([^`\n]+)`", (ROOT / "docs" / "hosts.md").read_text())
    if unit := re.fullmatch(r"/etc/systemd/system/quorum-kubeadm-([\w-]+)\.(?:service|timer)", path):
        return any(fnmatchcase(unit[1], name) for name in names)
    places = [name for name in names if name.startswith("/")]
    return any(fnmatchcase(path, place) or fnmatchcase(path, f"{place}/*") for place in places)


def test_the_manual_lists_what_stays_on_a_host() -> None:
    """The reset's lists have most files. The roles add the units of backups and monitoring."""
    roles = [*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("roles/*/vars/*.yml")]
    units = re.findall(r"/etc/systemd/system/quorum-kubeadm-[\w.-]+", "".join(file.read_text() for file in roles))
    assert units
    # Cilium writes the first, and earlier releases wrote the second.
    others = {"/etc/sysctl.d/99-zzz-override_cilium.conf", "/etc/sysctl.d/99-quorum-kubeadm.conf"}
    paths = {*units, *owned.MARKED, *owned.UNMARKED, *owned.RECORDS} - others
    assert sorted(path for path in paths if not is_documented(path)) == []
    assert not is_documented("/etc/systemd/system/quorum-kubeadm-new.timer")
    assert not is_documented("/etc/new/quorum-kubeadm.conf")

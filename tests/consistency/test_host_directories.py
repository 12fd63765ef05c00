"""host_config creates no parent directories, and the rehearsals replace it with a double that does not notice."""

from __future__ import annotations

from pathlib import PurePosixPath

from tests.consistency.repo import ROOT, tasks, where

# Every supported host has these.
STANDARD = {"/etc", "/etc/systemd", "/etc/systemd/system", "/run", "/usr/local/lib", "/var/lib"}
# containerd creates the first when it starts. The kubelet role, or kubeadm on an adopted node, creates the second.
EARLIER = {"/etc/cni", "/etc/kubernetes"}


def test_the_parent_of_each_directory_exists_or_is_listed() -> None:
    orphans = []
    for file in sorted([*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("playbooks/tasks/**/*.yml")]):
        for task in tasks(file):
            listed = task.get("quorum.kubeadm.host_config", {}).get("directories")
            paths = [entry["path"] for entry in listed] if isinstance(listed, list) else []
            literal = [PurePosixPath(path) for path in paths if "{{" not in path]
            known = {*STANDARD, *EARLIER, *paths}
            orphans += [f"{where(file)}: {path}" for path in literal if str(path.parent) not in known]
    assert not orphans

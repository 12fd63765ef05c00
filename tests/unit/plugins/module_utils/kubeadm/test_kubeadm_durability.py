# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What kubeadm writes reaches the disk while it runs, and the files of a running node are never incomplete."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import private_copy
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import damaged_files as files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import durability, staging
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.plan import ResetStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.run import ResetRunner
from tests.unit.doubles.power_cuts import PowerCuts
from tests.unit.doubles.syncs import record_syncs


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> KubeadmHost:
    monkeypatch.setattr(durability, "POLL_SECONDS", 0.005)
    monkeypatch.setattr(staging, "SCRATCH_DIR", str(tmp_path / "run"))
    host = KubeadmHost()
    host.root = str(tmp_path / "root")
    for folder in durability.FOLDERS:
        os.makedirs(host.real(folder))
    return host


def test_manifest_is_synced_while_kubeadm_still_runs(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    synced, manifest = record_syncs(monkeypatch), Path(host.real(files.MANIFESTS[0]))
    Path(host.real(files.CLUSTER_CA[0])).write_text("unchanged")
    with durability.synced_changes(host):
        manifest.write_text("etcd")
        assert not polling.wait(lambda: not {manifest, manifest.parent} <= set(synced), 10, 0.005)
    assert Path(host.real(files.CLUSTER_CA[0])) not in synced


def test_files_of_a_failed_command_are_synced(host: KubeadmHost, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(durability, "POLL_SECONDS", 60)
    synced, link = record_syncs(monkeypatch), Path(host.real(KUBELET_CERTIFICATE))
    script = f"cd {link.parent} && echo key >dated.pem && ln -s dated.pem {link.name} && exit 3"
    assert host.kubeadm(["sh", "-c", script], "", 10)[0] == 3
    assert {link.parent, link.with_name("dated.pem")} <= set(synced)


def test_failed_sync_fails_the_command(host: KubeadmHost, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_descriptor: int) -> None:
        raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(CommandError, match="Input/output error"):
        host.kubeadm(["sh", "-c", f"echo x >{host.real(files.KUBELET_CONFIG)}"], "", 10)


def test_files_of_a_killed_run_are_synced_too(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    paths = [
        Path(host.real(path))
        for path in (
            *files.SHARED_KEYS,
            *files.CERTIFICATES,
            *files.KUBECONFIGS,
            *files.MANIFESTS,
            *files.FROM_JOIN,
            *files.KUBELET_SERVING,
        )
    ]
    for path in paths:
        path.write_text("written")
    synced = record_syncs(monkeypatch)
    durability.sync_all(host)
    assert {*paths, *(path.parent for path in paths)} <= set(synced)


def test_every_file_that_kubeadm_issues_on_a_copy_is_installed() -> None:
    issued = map(Path, (*files.SHARED_KEYS, *files.CERTIFICATES))
    assert [path for path in issued if not any(map(path.match, private_copy.COPIED))] == []


class Kubeadm(KubeadmHost):
    """Writes to the copy that hides the file."""

    def __init__(self, path: Path, code: int) -> None:
        super().__init__()
        self.path, self.code = path, code

    def kubeadm(self, argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        copy = Path(argv[argv.index(str(self.path)) - 1])
        copy.write_text(f"{copy.read_text()} and new")
        return self.code, ""


@pytest.mark.parametrize(("code", "expected"), [(0, "old and new"), (1, "old")])
def test_configuration_is_old_or_new_at_every_moment(host: Host, code: int, expected: str) -> None:
    config, flags = Path(host.real(files.KUBELET_CONFIG)), Path(host.real(files.KUBELET_FLAGS))
    for path in (config, flags):
        path.write_text("old")
    paths, untouched = [str(config), str(flags), host.real(files.INSTANCE_CONFIG)], host.identity(files.KUBELET_FLAGS)
    cuts = PowerCuts(config.parent, lambda: staging.run_on_files(Kubeadm(config, code), ["kubeadm"], [], 1, paths))
    assert {disk.read(config.name) for disk in cuts.during} == {"old", expected}
    assert {disk.read(config.name) for disk in cuts.after} == {expected}
    assert host.identity(files.KUBELET_FLAGS) == untouched


@pytest.mark.system
def test_command_sees_only_the_copies(host: KubeadmHost) -> None:
    config, flags = Path(host.real(files.KUBELET_CONFIG)), Path(host.real(files.KUBELET_FLAGS))
    for path in (config, flags):
        path.write_text("old\n")
    live = config.with_name("link")
    os.link(config, live)
    script = f'echo new >{config}; cat {live} {flags} "$1"'
    code, printed = staging.run_on_files(host, ["sh", "-c", script], [{"kind": "K"}], 10, [str(config), str(flags)])
    assert (code, printed) == (0, 'old\nold\n{"kind": "K"}\n')
    assert config.read_text() == "new\n"


def test_reset_leaves_nothing_that_a_power_cut_brings_back(host: Host) -> None:
    data = "/var/lib/etcd/member"
    os.makedirs(host.real(data))
    removed = [files.MANIFESTS[0], files.CLUSTER_CA[1], files.KUBECONFIGS[0]]
    for path in removed:
        Path(host.real(path)).write_text("old")
    runner = ResetRunner(host, [], grace=0, timeout=1, kill=lambda _pid, _signal: None)
    steps = [
        ResetStep("trees", "", ("/etc/kubernetes/manifests", "/etc/kubernetes/pki")),
        ResetStep("archive_etcd", "", (data, "stamp")),
        ResetStep("files", "", (files.KUBECONFIGS[0],)),
    ]
    cuts = PowerCuts(Path(host.root), lambda: [runner.run_step(step) for step in steps])
    assert [path for disk in cuts.after for path in (*removed, data) if disk.exists(path[1:])] == []
    assert not [disk for disk in cuts.during if disk.exists(removed[0][1:]) and not disk.exists(data[1:])]

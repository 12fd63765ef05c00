# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules that reboot, shutdown and startup run on a machine. No command is really run."""

from __future__ import annotations

import itertools
import re
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.action.machine_wait import wait
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import NodeHealth
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import (
    health,
    os_packages,
    record,
    switch,
    vip_handover,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_needed import newer_kernel, reboot_reasons
from ansible_collections.quorum.kubeadm.plugins.modules import machine_info, machine_step, machine_wait
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok, tree

BOOT_ID = "/proc/sys/kernel/random/boot_id"
APT = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get"
DNF = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 dnf"
PEER = {"services": {"keepalived.service": {"active": "active"}}, "backends_up": 2}


def machine(root: Path, **units: str) -> FakeHost:
    def show(argv: list[str]) -> Result:
        states = {name: units.get(name.removesuffix(".service"), "active") for name in argv[argv.index("--") + 1 :]}
        text = "Id={}\nLoadState=loaded\nActiveState={}\nUnitFileState=enabled\nType=notify\n\n"
        return ok("".join(text.format(*unit) for unit in states.items() if unit[1] != "missing"))

    def control(argv: list[str]) -> Result:
        units[argv[-1].removesuffix(".service")] = "active" if argv[1] == "start" else "inactive"
        return ok()

    host = FakeHost(root, {"systemctl show": show, "systemctl": control, "systemd-run": ok(), "sh": ok()})
    host.write(BOOT_ID, "first\n")
    host.write("/proc/1/stat", f"1 (sys temd) S {'0 ' * 18}7 99")
    return host


def step(host: FakeHost, name: str, *, check_mode: bool = False, **params: Any) -> bool:
    defaults = {option: spec.get("default") for option, spec in machine_step.SPEC.items()}
    return bool(machine_step.run(host, {**defaults, "step": name, **params}, check_mode=check_mode)["changed"])


def scheduled(host: FakeHost) -> list[str]:
    return [argv[-1] for argv in host.calls if argv[0] == "systemd-run"]


def test_a_machine_that_has_rebooted_is_not_rebooted_again(tmp_path: Path) -> None:
    host = machine(tmp_path)
    step(host, "record", stage="started", selection="all")
    assert step(host, "reboot")
    assert machine_wait.run(host, {"state": "healthy", "rebooting": True}) == {"waiting": "it has not shut down yet"}
    host.write(BOOT_ID, "second\n")
    assert (step(host, "record", stage="started"), step(host, "reboot")) == (False, False)
    assert (scheduled(host), record.read_record(host).selection) == (["reboot"], "all")
    assert (step(host, "forget"), step(host, "forget")) == (True, False)


def test_a_new_pid_1_is_a_new_boot(tmp_path: Path) -> None:
    assert record.read_boot(machine(tmp_path)) == "first/7"


@pytest.mark.parametrize("text", ["", "[1]", '{"stage": "other"}', '{"stage": "do'])
def test_a_damaged_record_counts_as_none(tmp_path: Path, text: str) -> None:
    host = machine(tmp_path)
    host.write(record.PATH, text)
    assert record.read_record(host) == record.PowerRecord()


@pytest.mark.parametrize("name", ["record", "reboot", "power_off", "release_vip"])
def test_check_mode_changes_nothing(tmp_path: Path, name: str) -> None:
    host = machine(tmp_path)
    before = tree(tmp_path)
    assert step(host, name, check_mode=True, stage="queued", peers=[PEER])
    assert tree(tmp_path) == before
    assert {argv[1] for argv in host.calls} <= {"show"}


def test_only_if_needed_asks_the_machine_after_its_upgrade(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.write("/var/lib/dpkg/status", "")
    assert not step(host, "reboot", only_if_needed=True)
    host.write("/run/reboot-required", "")
    host.write("/run/reboot-required.pkgs", "dbus\nlibc6\ndbus\n")
    assert reboot_reasons(host, "apt") == (["updated dbus, libc6"], "")
    assert step(host, "reboot", only_if_needed=True)


def test_an_inhibited_shutdown_fails_at_once(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match="systemd-inhibit --list"):
        machine_wait.run(machine(tmp_path, **{switch.UNIT: "failed"}), {"state": "stopped"})


MOUNTS = "/proc/self/mountinfo"


def control_plane(root: Path, **units: str) -> FakeHost:
    host = machine(root, **units)
    host.write(switch.API_MANIFEST, "kind: Pod")

    def mount(argv: list[str]) -> Result:
        host.write(MOUNTS, f"9 1 0:5 /null {argv[-1]} rw - devtmpfs udev rw\n" if argv[0] == "mount" else "")
        return ok()

    host.programs |= {"mount": mount, "umount": mount}
    return host


def stop_api_server(host: FakeHost, running: switch.Processes) -> list[str]:
    """The commands that it runs, except for systemctl."""
    host.calls.clear()
    switch.stop_api_server(host, running, Clock(itertools.count().__next__, lambda _seconds: None))
    return [command for command in host.commands() if not command.startswith("systemctl")]


def test_the_api_server_stays_stopped_until_a_boot_or_a_timer_brings_it_back(tmp_path: Path) -> None:
    host, answers = control_plane(tmp_path), [[40], [40], [], []]
    timer, mount = stop_api_server(host, lambda _name: answers.pop(0))
    assert re.fullmatch(rf"systemd-run .* --on-active=300 .* umount {switch.API_MANIFEST}", timer)
    assert (mount, answers) == (f"mount --bind /dev/null {switch.API_MANIFEST}", [])
    assert host.read_text(switch.API_MANIFEST) == "kind: Pod", "nothing changes on disk"
    assert stop_api_server(host, lambda _name: []) == [timer], "one umount must be enough after a second attempt"


def test_the_api_server_gets_a_signal_if_the_kubelet_does_not_stop_it(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    assert stop_api_server(host, lambda _name: [40])[-1] == "sh -c kill -TERM 40"


def test_without_the_mount_the_api_server_is_awaited_but_not_its_replacement(tmp_path: Path) -> None:
    host, answers = control_plane(tmp_path), [[40], [40], [40], [41]]
    host.programs["mount"] = Result(32, "", "permission denied")
    assert (stop_api_server(host, lambda _name: answers.pop(0))[-1], answers) == ("sh -c kill -TERM 40", [])


def test_the_api_server_keeps_running_if_nothing_would_bring_it_back(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.programs["systemd-run"] = Result(1, "", "Failed to connect to bus")
    with pytest.raises(CommandError, match="Cannot schedule umount"):
        stop_api_server(host, lambda _name: [40])
    assert {argv[0] for argv in host.calls} == {"systemctl", "systemd-run"}


def test_a_refused_shutdown_brings_the_api_server_back_at_once(tmp_path: Path) -> None:
    host = control_plane(tmp_path, **{switch.UNIT: "failed"})
    stop_api_server(host, lambda _name: [])
    with pytest.raises(CommandError, match="refused to shut down"):
        switch.check_accepted(host)
    assert not host.read_text(MOUNTS)


@pytest.mark.parametrize(
    ("running", "installed", "newer"),
    [
        ("6.1.0-9-amd64", "6.1.0-10-amd64 6.1.0-11-cloud-amd64", "6.1.0-10-amd64"),
        ("6.1.0-10-amd64", "6.1.0-9-amd64", ""),
        ("6.12.48+deb13-amd64", "6.12.57+deb13-amd64", "6.12.57+deb13-amd64"),
        ("6.12.57+deb13-amd64", "6.12.63+deb13+1-amd64", "6.12.63+deb13+1-amd64"),
        ("6.8.0-45-generic", "6.8.0-100-generic 6.11.0-1-lowlatency", "6.8.0-100-generic"),
        ("5.14.0-427.el9.x86_64", "5.14.0-427.13.1.el9_4.x86_64 0-rescue-9f", "5.14.0-427.13.1.el9_4.x86_64"),
        ("5.14.0-503.el9.x86_64", "5.14.0-427.13.1.el9_4.x86_64 5.14.0-570.el9.x86_64+debug", ""),
    ],
)
def test_newer_kernel(running: str, installed: str, newer: str) -> None:
    assert newer_kernel(running, ["grub", *(f"vmlinuz-{one}" for one in (running, *installed.split()))]) == newer


def test_a_kernel_that_was_replaced_under_its_name(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.write("/proc/sys/kernel/osrelease", "6.1.0-9-amd64\n")
    changed = int(host.write("/boot/vmlinuz-6.1.0-9-amd64", "").stat().st_ctime)
    for booted, reasons in ((changed + 5, []), (changed - 5, ["kernel 6.1.0-9-amd64 was updated"])):
        host.write("/proc/stat", f"cpu 1\nbtime {booted}\n")
        assert reboot_reasons(host, "apt")[0] == reasons


@pytest.mark.parametrize(
    ("cgroup", "mapped", "needed"),
    [
        ("/system.slice/haproxy.service", "/usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)", True),
        ("/system.slice/system-a.slice/haproxy.service", "/usr/lib64/libc.so.6;63f1a2 (deleted)", True),
        ("/system.slice/haproxy.service", "/usr/lib/x86_64-linux-gnu/libssl.so.3", False),
        ("/system.slice/haproxy.service", "/dev/zero (deleted)", False),
        ("/system.slice/haproxy.service", "/tmp/lib/libjni.so (deleted)", False),
        ("/kubepods.slice/cri-containerd-1.scope", "/usr/lib/libssl.so.3 (deleted)", False),
        ("/user.slice/user-0.slice/session-1.scope", "/usr/lib/libssl.so.3 (deleted)", False),
    ],
)
def test_a_service_on_a_replaced_library_needs_a_reboot(tmp_path: Path, cgroup: str, mapped: str, needed: bool) -> None:
    host = machine(tmp_path)
    host.write("/var/lib/dpkg/status", "")
    host.write("/proc/40/cgroup", f"0::{cgroup}\n")
    host.write("/proc/40/maps", f"7f00-7f10 r-xp 00026000 08:01 1234    {mapped}\n7f20-7f30 rw-p 0 00:00 0  [stack]\n")
    assert reboot_reasons(host, "apt")[0] == (["replaced libraries are in use by haproxy"] if needed else [])
    assert step(host, "reboot", only_if_needed=True) is needed


@pytest.mark.parametrize(
    ("answer", "reasons", "has_problem"),
    [
        (ok("Reboot should not be necessary."), [], False),
        (Result(1, "updated:\n  * glibc\n  * systemd\n\nReboot is required to", ""), ["updated glibc, systemd"], False),
        (Result(1, "", "No such command: needs-restarting."), [], True),
    ],
)
def test_needs_restarting(tmp_path: Path, answer: Result, reasons: list[str], has_problem: bool) -> None:
    found, problem = reboot_reasons(FakeHost(tmp_path, {"dnf": answer}), "dnf")
    assert (found, bool(problem)) == (reasons, has_problem)


def debian(root: Path, simulation: str, preferences: list[str]) -> FakeHost:
    host = machine(root)
    host.write("/var/lib/dpkg/status", "Package: containerd\nStatus: install ok installed\nVersion: 1.7.24-1\n")
    host.write("/etc/apt/preferences", "Package: *\nPin: release a=stable\nPin-Priority: 900\n")

    def apt(argv: list[str]) -> Result:
        preferences.append(host.read_text(argv[5].partition("=")[2]) or "")
        return ok(simulation)

    host.programs[APT] = apt
    return host


def test_apt_keeps_the_runtime_and_the_users_pins(tmp_path: Path) -> None:
    preferences: list[str] = []
    host = debian(tmp_path, "Inst libc6:amd64 [1] (2)\nInst dbus [1] (2)\nConf dbus (2)\n", preferences)
    assert os_packages.upgrade_packages(host, check_mode=False) == ["dbus", "libc6"]
    assert ["--simulate" in argv for argv in host.calls] == [True, False]
    assert preferences[1].startswith("Package: containerd\nPin: version 1.7.24-1\nPin-Priority: 1001\n\nPackage: *")
    assert not host.names("/run/quorum-kubeadm")


def test_an_upgrade_that_would_pull_in_a_runtime_is_refused(tmp_path: Path) -> None:
    host = debian(tmp_path, "Inst runc (1.1)\n", [])
    with pytest.raises(RefusedError, match="would install runc"):
        os_packages.upgrade_packages(host, check_mode=False)
    assert all("--simulate" in argv for argv in host.calls)


def test_an_unreachable_mirror_is_reported_and_check_mode_does_not_refresh(tmp_path: Path) -> None:
    host = debian(tmp_path, "", [])
    host.programs[f"{APT} update"] = Result(100, "", "Failed to fetch")
    params = {"roles": ["worker"], "reboot_reasons": False, "updates": True}
    assert machine_info.read_machine(host, params, check_mode=True)["updates"] == []
    assert "Failed to fetch" in machine_info.read_machine(host, params, check_mode=False)["updates_error"]["found"]


def test_a_broken_kubernetes_repository_does_not_block_os_updates(tmp_path: Path) -> None:
    host, refreshed = debian(tmp_path, "Inst openssl [1] (2)\n", []), []
    for name in ("debian.sources", "quorum-kubernetes.sources"):
        host.write(f"/etc/apt/sources.list.d/{name}", "")

    def update(argv: list[str]) -> Result:
        options = dict(word.split("=") for word in argv if "::" in word)
        refreshed.extend(host.names(options.get("Dir::Etc::SourceParts", "/etc/apt/sources.list.d")))
        assert options["APT::Get::List-Cleanup"] == "false"
        return Result(100, "", "EXPKEYSIG") if "quorum-kubernetes.sources" in refreshed else ok()

    host.programs[f"{APT} update"] = update
    assert os_packages.list_updates(host, refresh=True) == ["openssl"]
    assert refreshed == ["debian.sources"]
    assert not host.names("/run/quorum-kubeadm")


def test_dnf_excludes_kubernetes(tmp_path: Path) -> None:
    listing = (
        "\nkernel.x86_64  5.14.0-570.el9  baseos\nvery-long.noarch\n   1:2-3.el9  appstream\nObsoleting Packages\n"
    )
    listing += "new.noarch  2-1  baseos\n    old.noarch  1-1  @System\n"
    host = FakeHost(tmp_path, {DNF: lambda argv: Result(100, listing, "") if "check-update" in argv else ok()})
    assert os_packages.upgrade_packages(host, check_mode=False) == ["kernel", "new", "very-long"]
    *_command, excluded, verb = host.calls[-1]
    assert verb == "upgrade"
    assert {"kubeadm", "kubelet", "containerd.io"} <= set(excluded.removeprefix("--exclude=").split(","))


@pytest.mark.parametrize("peer", [{}, {**PEER, "backends_up": 0}, {**PEER, "services": {}}])
def test_the_vip_stays_without_a_working_peer(tmp_path: Path, peer: dict[str, Any]) -> None:
    host = machine(tmp_path)
    with pytest.raises(RefusedError, match="not safe"):
        step(host, "release_vip", peers=[peer])
    assert not host.calls


def test_keepalived_starts_again_if_no_peer_takes_over(tmp_path: Path) -> None:
    host = machine(tmp_path)
    with pytest.raises(RefusedError, match="back in service"):
        vip_handover.release_vip(host, lambda: False, lambda _seconds: None, check_mode=False)
    assert [argv[1] for argv in host.calls if argv[1] != "show"] == ["stop", "start"]
    assert vip_handover.release_vip(host, lambda: True, lambda _seconds: None, check_mode=False)
    assert (step(host, "start_keepalived"), step(host, "start_keepalived")) == (True, False)


def test_the_wait_for_the_vip_ends_when_it_accepts_a_connection_and_never_fails(tmp_path, monkeypatch):
    host, answers = machine(tmp_path), [False, True, False]
    monkeypatch.setattr(machine_step, "accepts_connections", lambda _url: answers.pop(0))
    assert not step(host, "await_vip", vip_url="https://192.0.2.100:6443")
    assert answers == [False]
    monkeypatch.setattr(machine_step, "CLAIM_SECONDS", 0)
    assert not step(host, "await_vip", vip_url="https://192.0.2.100:6443")


@pytest.mark.parametrize(
    ("roles", "units", "problems"),
    [
        (["control_plane", "etcd"], {"etcd": "missing"}, ("not Ready",)),
        (["etcd"], {"etcd": "activating"}, ("etcd.service is activating",)),
        (["load_balancer"], {}, ("HAProxy has no API server in service",)),
        (["monitor"], {"quorum-kubeadm-prometheus": "missing"}, ()),
        (["monitor"], {"quorum-kubeadm-prometheus": "failed"}, ("quorum-kubeadm-prometheus.service is failed",)),
    ],
)
def test_health(tmp_path: Path, roles: list[str], units: dict[str, str], problems: tuple[str, ...]) -> None:
    found = health.check_machine(machine(tmp_path, **units), roles, lambda: NodeHealth(("not Ready",)), lambda: 0)
    assert found.problems == problems


UP, DOWN = {"waiting": "it has not shut down yet"}, {"failed": True, "unreachable": True, "msg": "No route to host"}
BOOTING = {"failed": True, "msg": "System is booting up"}


def waited(state: str, *answers: dict[str, Any]) -> dict[str, Any]:
    results = iter(answers)
    result = wait(lambda _seconds: next(results), state, 12, itertools.count().__next__, lambda _seconds: None)
    assert not list(results)
    return result


def test_the_wait_outlasts_a_reboot() -> None:
    assert "failed" not in waited("healthy", UP, BOOTING, DOWN, BOOTING, {})
    assert "failed" not in waited("stopped", UP, BOOTING, DOWN)
    assert waited("healthy", DOWN, {"failed": True, "error": {}})["failed"]


@pytest.mark.parametrize("text", ["Incorrect sudo password", "Missing sudo password"])
def test_a_wrong_sudo_password_is_not_tried_again(text: str) -> None:
    refused = {"failed": True, "msg": text}
    assert waited("responding", DOWN, refused) == refused


def test_a_machine_that_does_not_come_back() -> None:
    with pytest.raises(UnreachableError, match=r"did not come back within 12 s.*No route to host.*console"):
        waited("healthy", UP, *[DOWN] * 20)

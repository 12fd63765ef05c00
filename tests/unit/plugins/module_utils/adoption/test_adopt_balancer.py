# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reading a hand-built load balancer, and switching it to the files of kube_lb and back."""

from __future__ import annotations

import json
from contextlib import suppress
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import balancer_files as files
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import balancer_switch
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_config import wire_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_files import BRIDGED, MANAGED, ORIGINAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import HAPROXY_DROP_IN, HAPROXY_SCRIPT
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.keepalived_config import parse
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_foreign_vips
from tests.hand_built_balancer import HAPROXY, INSTANCE, KEEPALIVED, PASSWORD, PORT, balancer_files
from tests.unit.doubles.clock import FakeClock
from tests.unit.doubles.killed import Killed
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

VIP, MARK = "10.0.0.100", "# Kept by quorum.kubeadm.\n"
OWN_INSTANCE = (
    "vrrp_instance kube_api {\n interface eth0\n virtual_router_id 100\n priority 100\n advert_int 0.3\n"
    f" unicast_peer {{\n 10.0.0.22\n }}\n virtual_ipaddress {{\n {VIP}/32\n }}\n}}\n"
)
OWN = [{"path": HAPROXY, "content": MARK}, {"path": KEEPALIVED, "content": MARK + OWN_INSTANCE, "mode": "0600"}]
ORIGINALS = balancer_files(VIP, "eth0", {"cp1": "10.0.0.21"}, is_first=True)


class Machine(FakeHost):
    """Its HAProxy, its peers and its firewall work, unless a test says otherwise."""

    def __init__(self, root: Path) -> None:
        super().__init__(root, {"haproxy": ok(), "keepalived": ok(), "systemctl": ok(), "ip -j addr": self._addresses})
        self.check, self.holds, self.is_served, self.hears = "L7OK", False, True, True
        for path, text in ORIGINALS.items():
            self.write(path, text)

    def _addresses(self, _argv: list[str]) -> Result:
        own = [{"family": "inet", "local": VIP, "prefixlen": 32, "scope": "global"}] * self.holds
        return ok(json.dumps([{"ifname": "eth0", "addr_info": own}]))

    def _send(self, command: str) -> str:
        if command == "show stat":
            return f"# pxname,svname,status,scur,check_status\nkube_api,cp1,UP,0,{self.check}\n"
        return "1\n# srv_name srv_op_state srv_admin_state\ncp1 2 0\n"

    def edit(self, path: str, old: str, new: str) -> None:
        assert old in ORIGINALS[path]
        self.write(path, ORIGINALS[path].replace(old, new))

    def reach(self, *states: str) -> None:
        files.start(self, VIP, PORT, {"cp1": "10.0.0.21"})
        io = balancer_switch.SwitchIo(self._send, lambda *_any: self.is_served, lambda *_any: self.hears, FakeClock())
        for state in states:
            balancer_switch.BalancerSwitch(self, OWN, io).reach(state)

    def is_original(self) -> bool:
        return all(self.read_text(path) == text for path, text in ORIGINALS.items())


def test_the_vip_is_found_in_an_included_file_of_the_running_keepalived(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    assert (read_foreign_vips(machine, 7), read_foreign_vips(machine, 0)) == ([VIP], [])
    machine.write("/proc/8/cmdline", "keepalived\0-n\0-f\0/opt/own.conf\0")
    machine.write("/opt/own.conf", "vrrp_instance a\n{\n virtual_ipaddress { FD00::0:1/64 dev eth1 }\n}")
    assert read_foreign_vips(machine, 8) == ["fd00::1"]
    machine.reach(BRIDGED)
    assert read_foreign_vips(machine, 7) == []


def test_the_layout_of_the_guides_is_accepted_and_its_password_stays_on_the_host(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    machine.reach()
    found = files.read_balancer(machine, VIP, PORT)
    assert (found["original"]["refusals"], found["original"]["losses"]) == (
        [],
        ["HAProxy's status page (listen stats)"],
    )
    assert PASSWORD[:8] not in json.dumps(found)


@pytest.mark.parametrize(
    ("path", "old", "new", "words"),
    [
        (KEEPALIVED, "include", "vrrp_instance mail {\n}\ninclude", "also runs vrrp_instance mail"),
        (KEEPALIVED, "include", "virtual_server 10.0.0.9 80 {\n}\ninclude", "has virtual_server"),
        (KEEPALIVED, "include", "#include", "no VRRP instance"),
        (INSTANCE, "# the API", "\n10.0.0.101", "also holds 10.0.0.101"),
        (INSTANCE, "advert_int 1", "use_vmac", "has use_vmac"),
        (INSTANCE, "advert_int 1", "@cp1 priority 7", "conditions or parameters"),
        (HAPROXY, "listen stats", "frontend web\n bind :443\nlisten stats", "also serves frontend web"),
        (HAPROXY, "stats enable", "stats enable\n server a b:80", "also serves listen stats"),
        (HAPROXY, f"*:{PORT}", f"*:{PORT},:443", "also listens on :443"),
        (HAPROXY, f"*:{PORT}", f"*:{PORT} ssl crt a.pem", "filters or decrypts"),
        (HAPROXY, f"*:{PORT}", f"*:{PORT}\n tcp-request connection reject unless known", "filters or decrypts"),
        (HAPROXY, f"*:{PORT}", "*:16443", f"does not listen on port {PORT}"),
    ],
)
def test_files_that_serve_something_else_are_refused(tmp_path: Path, path: str, old: str, new: str, words: str) -> None:
    machine = Machine(tmp_path)
    machine.edit(path, old, new)
    assert words in str(files.read_balancer(machine, VIP, PORT)["original"]["refusals"])


@pytest.mark.parametrize("setting", ["vrrp_strict", "vrrp_version 3"])
def test_a_password_that_keepalived_ignores_is_not_sent(setting: str) -> None:
    assert "auth_pass" not in str(
        wire_settings([f"global_defs {{ {setting} }}", *ORIGINALS[INSTANCE].split("\n")], VIP)
    )


def test_the_bridge_speaks_both_protocols_and_the_rollback_restores_the_files(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    machine.reach(BRIDGED)
    config = parse(str(machine.read_text(KEEPALIVED)).splitlines())
    own, original = config.named("vrrp_instance")
    assert [original.value(name) for name in ("version", "virtual_router_id", "priority")] == ["2", "51", "100"]
    assert original.block("authentication").value("auth_pass") == PASSWORD[:8]
    group = config.block("vrrp_sync_group").block("group").entries
    assert [entry.words for entry in group] == [own.words[1:], original.words[1:]]
    additions = (HAPROXY_DROP_IN, HAPROXY_SCRIPT)
    for path in additions:
        machine.write(path, MARK)
    machine.reach(MANAGED)
    files.finish(machine)
    assert all(map(machine.exists, additions))
    assert machine.read_text(KEEPALIVED) == OWN[1]["content"]
    machine.reach(BRIDGED, ORIGINAL)
    files.finish(machine)
    assert machine.is_original()
    assert not any(map(machine.exists, ("/var/lib/quorum-kubeadm/adopted-vip", *additions)))
    assert machine.commands()[-1] == "systemctl daemon-reload"


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ({"check": "L6RSP"}, "reaches no API server"),
        ({"holds": True}, "has taken the VIP"),
        ({"is_served": False}, "accepts no"),
    ],
)
def test_a_machine_that_fails_gets_its_previous_files_back(
    tmp_path: Path, fault: dict[str, object], words: str
) -> None:
    machine = Machine(tmp_path)
    vars(machine).update(fault)
    with pytest.raises(KubeadmError, match=words):
        machine.reach(BRIDGED)
    assert machine.is_original()
    assert not files.is_switching(machine)
    assert machine.commands()[-2:] == [
        "systemctl restart -- keepalived.service",
        "systemctl reload-or-restart -- haproxy.service",
    ]


def test_a_machine_that_cannot_hear_the_new_protocol_stays_bridged(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    machine.hears = False
    with pytest.raises(KubeadmError, match="protocol 112"):
        machine.reach(BRIDGED, MANAGED)
    assert files.read_state(machine) == BRIDGED


@pytest.mark.parametrize("calls", range(8))
def test_a_kill_is_recorded_and_leaves_keepalived_a_health_port_and_the_originals(tmp_path: Path, calls: int) -> None:
    machine, answers = Machine(tmp_path), [ok()] * calls

    def systemctl(_argv: list[str]) -> Result:
        if not answers:
            raise Killed
        return answers.pop()

    machine.programs["systemctl"] = systemctl
    with suppress(Killed):
        machine.reach(BRIDGED, MANAGED, BRIDGED, ORIGINAL)
    assert files.is_switching(machine)
    assert files.read_state(machine) == ORIGINAL or machine.read_text(HAPROXY) == MARK
    machine.programs["systemctl"] = ok()
    machine.reach(ORIGINAL)
    assert machine.is_original()


def test_a_rejected_line_does_not_show_the_password(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    machine = Machine(tmp_path)
    run, rejected = machine.run, Result(1, "", f"(Line 9) Unmatched quote: 'auth_pass {PASSWORD[:8]}'")
    monkeypatch.setattr(machine, "run", lambda argv, **more: rejected if argv[0] == "keepalived" else run(argv, **more))
    with pytest.raises(KubeadmError) as failed:
        machine.reach(BRIDGED)
    assert "Unmatched quote" in failed.value.found
    assert PASSWORD[:8] not in str(failed.value.result())


@pytest.mark.parametrize(
    ("path", "old", "new", "words"),
    [
        (INSTANCE, "virtual_router_id", "notify_master /bin/reroute\n virtual_router_id", "notify_master"),
        (HAPROXY, f"*:{PORT}", f"{VIP}:{PORT}", "restricted bind"),
        (HAPROXY, f"*:{PORT}", f"*:{PORT} interface eth1", "restricted bind"),
        (HAPROXY, "server cp1", "tcp-request content reject unless { src 10.0.0.0/8 }\n server cp1", "access rule"),
    ],
)
def test_losses_that_cut_off_or_expose_the_api(tmp_path: Path, path: str, old: str, new: str, words: str) -> None:
    machine = Machine(tmp_path)
    machine.edit(path, old, new)
    assert [words in text for text in files.read_balancer(machine, VIP, PORT)["original"]["hazards"]] == [True]

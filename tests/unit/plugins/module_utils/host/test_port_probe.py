# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real probes on the loopback interface."""

import socket

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import port_probe


@pytest.mark.system
@pytest.mark.parametrize(("family", "address"), [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")])
def test_a_silent_port_is_proven_by_a_capture(family: socket.AddressFamily, address: str) -> None:
    with socket.socket(family, socket.SOCK_DGRAM) as silent:
        silent.bind((address, 0))
        target = {"address": address, "port": silent.getsockname()[1]}
        tcp, udp = port_probe.send([{**target, "protocol": protocol} for protocol in ("tcp", "udp")])
        assert (tcp["answered"], udp["answered"]) == (True, False)
        port_probe.repeat_in_background([udp], port_probe.CAPTURE_SECONDS)
        assert port_probe.capture([tcp, udp]) == [tcp]

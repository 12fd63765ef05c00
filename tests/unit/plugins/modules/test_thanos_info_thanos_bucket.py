# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules that read a monitor's Thanos and check its bucket."""

from __future__ import annotations

import json
import socket
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos import (
    BUCKET_FILE,
    COMPACTOR_UNIT,
    ENDPOINTS,
)
from ansible_collections.quorum.kubeadm.plugins.modules import thanos_bucket, thanos_info

CONFIG = json.dumps({"config": {"endpoint": "s3.example.com", "secret_key": "do-not-print-this"}})
# It fails, and quotes the configuration file that its last argument names.
REPEATS = '#!/bin/sh\nfor last; do :; done\necho "denied: $(cat "${last#*=}")" >&2\nexit 1\n'


def write(host: Host, path: str, text: str) -> str:
    file = Path(host.real(path))
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(0o755)
    return str(file)


def test_only_peers_that_accept_connections_are_returned(tmp_path: Path) -> None:
    host = Host(str(tmp_path))
    assert thanos_info.run(host) == {"changed": False, "compactor": False, "peers": []}
    write(host, COMPACTOR_UNIT, "")
    with socket.create_server(("127.0.0.1", 0)) as running, socket.socket() as stopped:
        stopped.bind(("127.0.0.2", 0))
        addresses = [":".join(map(str, one.getsockname())) for one in (running, running, running, stopped)]
        write(host, ENDPOINTS, json.dumps({"endpoints": [{"address": one} for one in addresses]}))
        assert thanos_info.run(host) == {"changed": False, "compactor": True, "peers": ["127.0.0.1"]}


def test_new_settings_are_checked_and_the_error_has_no_secret(tmp_path: Path) -> None:
    host = Host(str(tmp_path))
    binary = write(host, "/thanos", REPEATS)
    with pytest.raises(CommandError, match=r'denied: .*"secret_key": "<secret_key>"'):
        thanos_bucket.run(host, binary, CONFIG, check_mode=False)
    write(host, BUCKET_FILE, CONFIG)
    assert thanos_bucket.run(host, binary, CONFIG, check_mode=False) == {"changed": False, "checked": False}


def test_check_mode_works_before_thanos_is_installed(tmp_path: Path) -> None:
    assert not thanos_bucket.run(Host(str(tmp_path)), "/thanos", CONFIG, check_mode=True)["checked"]


def test_the_stack_trace_is_dropped() -> None:
    line = json.dumps({"err": "Access Denied.\nlist blocks\ngithub.com/thanos-io/thanos/pkg/block.Fetch\n\tfetcher.go"})
    assert thanos_bucket.reason(line, CONFIG) == "Access Denied. list blocks"

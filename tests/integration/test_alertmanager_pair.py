# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real Alertmanagers with the role's TLS settings form a cluster, which one without a certificate cannot join."""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import client_certificate
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import alertmanager_config
from tests.integration.etcd_cluster import eventually
from tests.integration.servers import LOOPBACK, Server, free_port
from tests.integration.support import ROOT
from tests.integration.test_alertmanager import OWN_SHARE, ask
from tests.promtool import program

VARIABLES = yaml.safe_load((ROOT / "roles" / "kube_monitor" / "vars" / "main.yml").read_text())
Start = Callable[..., Server]


def status(server: Server) -> Any:
    with contextlib.suppress(OSError):
        return ask(server, "status")
    return None


def tls_files(folder: Path, host: Host, *, certificate: bool) -> None:
    """The certificate that the role requests, and its TLS settings with this directory."""
    request = client_certificate.create_request(host, f"/{folder.name}/client.pem", folder.name)
    signed = client_certificate.sign_request(host, request, folder.name, pki="/", serving=True)
    (folder / "client.pem").write_text((folder / "client.pem.new").read_text() + signed)
    (folder / "ca.crt").write_text((folder.parent / "ca.crt").read_text())
    text = json.dumps(VARIABLES["__kube_monitor_gossip_config"])
    config = json.loads(text.replace("{{ __kube_monitor_directory }}", str(folder)))
    for key in () if certificate else ("cert_file", "key_file"):
        del config["tls_client_config"][key]
    (folder / "tls.yml").write_text(json.dumps(config))


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    authority = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.crt"
    subprocess.run([*authority.split(), "-subj", "/CN=kubernetes"], cwd=tmp_path, check=True, capture_output=True)
    receivers = {"ticket": {"webhook_configs": [{"url": f"http://{LOOPBACK}:{free_port()}"}]}}
    with contextlib.ExitStack() as stack:

        def one(name: str, *flags: str, certificate: bool = True) -> Server:
            folder, address = tmp_path / name, f"{LOOPBACK}:{free_port()}"
            folder.mkdir()
            tls_files(folder, Host(str(tmp_path)), certificate=certificate)
            (folder / "config.yml").write_text(json.dumps(alertmanager_config(receivers)))
            argv = [*OWN_SHARE, program("prometheus-alertmanager"), "--config.file=config.yml", "--storage.path=data"]
            argv += [f"--web.listen-address={address}", f"--cluster.tls-config={folder}/tls.yml", *flags]
            server = Server.start(name, f"http://{address}", argv, folder)
            stack.callback(server.stop)
            eventually(lambda: status(server), bool, 90)
            return server

        yield one


def test_only_a_monitor_with_a_certificate_joins(start: Start) -> None:
    first, second, third = (f"{LOOPBACK}:{free_port()}" for _number in range(3))
    lb1 = start("lb1", f"--cluster.listen-address={first}")
    # An Alertmanager tries to join before it serves its API.
    start("other", f"--cluster.listen-address={third}", f"--cluster.peer={first}", certificate=False)
    start("lb2", f"--cluster.listen-address={second}", f"--cluster.peer={first}")
    peers = eventually(
        lambda: {one["address"] for one in status(lb1)["cluster"]["peers"]}, lambda found: second in found
    )
    assert peers == {first, second}


def test_alerts_that_only_one_monitor_sees_are_grouped_by_monitor(start: Start) -> None:
    server = start("lb1", "--cluster.listen-address=")
    shared = {"alertname": "MonitoringBroken", "cluster": "c", "severity": "ticket"}
    own = [{**shared, "instance": name, "program": "alertmanager"} for name in ("lb1", "lb2")]
    hosts = [{**shared, "instance": name} for name in ("w1", "w2")]
    ask(server, "alerts", [{"labels": labels} for labels in (*own, *hosts)])

    def groups() -> list[tuple[str, list[str]]]:
        found = ask(server, "alerts/groups")
        return sorted(
            (one["receiver"]["name"], sorted(alert["labels"]["instance"] for alert in one["alerts"])) for one in found
        )

    expected = [("ticket", ["lb1"]), ("ticket", ["lb2"]), ("ticket", ["w1", "w2"])]
    assert eventually(groups, lambda found: sum(len(names) for _receiver, names in found) == 4) == expected

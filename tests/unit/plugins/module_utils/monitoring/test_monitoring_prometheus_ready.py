# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A monitor reports the state of its Prometheus through node_exporter, where the other monitor reads it."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import Unit
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import host_main
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_status import prometheus_metric


@pytest.mark.parametrize(
    ("role", "enabled", "status", "expected"),
    [
        ("monitor", "enabled", 200, [1.0]),
        ("monitor", "enabled", 503, [0.0]),
        ("monitor", "enabled", None, [0.0]),
        ("monitor", "not-found", None, []),
        ("worker", "enabled", None, []),
    ],
)
def test_the_metric(
    monkeypatch: pytest.MonkeyPatch, role: str, enabled: str, status: int | None, expected: list[float]
) -> None:
    monkeypatch.setattr(host_main, "read_units", lambda _host, names: {names[0]: Unit(names[0], enabled=enabled)})
    monkeypatch.setattr(host_main, "probe", lambda _url, _seconds: (status, None))
    lines = prometheus_metric(host_main.prometheus_ready(KubeadmHost(), [role])).splitlines()
    assert [float(line.split()[-1]) for line in lines if line.startswith("quorum_kubeadm_prometheus_ready")] == expected

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fluent Bit's configuration is a Helm template, so these tests render it with the real helm and a stand-in chart."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software import helm
from lab import cilium, settings
from tests.unit.addon_world import by_kind, sha256

CHART = {
    "Chart.yaml": "{apiVersion: v2, name: fluent-bit, version: 1.0.0}",
    "values.yaml": "{env: [], config: {filters: upstream, extraFiles: {}}}",
    "templates/config.yaml": """
apiVersion: v1
kind: ConfigMap
metadata: {name: fluent-bit}
data:
  service: {{ tpl .Values.config.service . | toJson }}
  inputs: {{ tpl .Values.config.inputs . | toJson }}
  filters: {{ toJson .Values.config.filters }}
  files: {{ keys .Values.config.extraFiles | join " " | toJson }}
  env: {{ toJson .Values.env | toJson }}
""",
}
Config = Callable[..., dict[str, str]]


@pytest.fixture
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Config:
    monkeypatch.setattr(helm, "HELM", str(cilium.helm(settings.load().cache) / "helm"))
    for name, text in CHART.items():
        (tmp_path / "chart" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "chart" / name).write_text(text)
    archive = tmp_path / "chart.tgz"
    cilium.pack(tmp_path / "chart", "fluent-bit", archive)
    (url,) = (file.url for step in catalog.load("fluent-bit").steps for file in step.files)

    def render(services: str = "10.96.0.0/12", **given: Any) -> dict[str, str]:
        entry = {"name": "fluent-bit", "settings": {"outputs": "[OUTPUT]", **given}, "files": {url: str(archive)}}
        objects = by_kind(entry, kube_service_cidr=services, kube_source_checksums={url: sha256(archive.read_bytes())})
        return dict(objects["ConfigMap"]["data"])

    return render


def lines(text: str) -> list[str]:
    return [" ".join(line.split()) for line in text.splitlines()]


def test_the_defaults_send_only_containers_the_kubelet_and_containerd(config: Config) -> None:
    data = config()
    assert [line for line in lines(data["inputs"]) if line.startswith(("Path", "Systemd", "Refresh"))] == [
        "Path /var/log/containers/*.log",
        "Systemd_Filter _SYSTEMD_UNIT=kubelet.service",
        "Systemd_Filter _SYSTEMD_UNIT=containerd.service",
    ]
    assert lines(data["service"])[-1] == "storage.max_chunks_up 64"
    assert (data["filters"], data["files"], data["env"]) == ("upstream", "", "[]")


def test_each_setting_reaches_the_configuration(config: Config) -> None:
    path = "/var/log/audit/kube.log"
    data = config(whole_journal=True, audit_log=True, audit_log_path=path, max_retry_seconds=30, filters="[FILTER]")
    assert "Systemd_Filter" not in data["inputs"]
    assert {f"Path {path}", "Add node ${NODE_NAME}"} <= set(lines(data["inputs"]))
    assert "NODE_NAME" in data["env"]
    assert {"scheduler.cap 30", f"Parsers_File /fluent-bit/etc/conf/{data['files']}"} <= set(lines(data["service"]))
    assert data["filters"] == "[FILTER]"
    assert "Refresh_Interval 5" in lines(config(scan_seconds=5)["inputs"].partition("systemd")[0])


@pytest.mark.parametrize(
    ("services", "ipv6"),
    [("fd00:10:96::/112", True), ("fd00:10:96::/112,10.96.0.0/12", True), ("10.96.0.0/12,fd00:10:96::/112", False)],
)
def test_the_probes_reach_the_http_server_in_the_first_ip_family(config: Config, services: str, ipv6: bool) -> None:
    assert ("HTTP_Listen ::" in lines(config(services)["service"])) is ipv6


@pytest.mark.parametrize(("name", "value"), [("audit_log_path", "/srv/audit.log"), ("filters", "Name grep")])
def test_a_setting_that_cannot_work_is_refused(config: Config, name: str, value: str) -> None:
    with pytest.raises(InputError, match=r"audit_log_path|FILTER"):
        config(**{name: value})

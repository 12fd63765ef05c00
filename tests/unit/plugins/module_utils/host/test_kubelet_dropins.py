# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's drop-in files: which ones it gets, and when its kubelet counts as outdated."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubelet_dropins as dropins
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_apply import apply_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_plan import make_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_facts import (
    FOLDER,
    LOGIND_OVERRIDE,
    ROOT,
    SYSTEM_BUS,
    read_kubelet_facts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_validation import errors_in, validate_dropins
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from tests.unit.plugins.module_utils.host.test_host_config_plan import params

BOTH = ["graceful_shutdown", "reserve_resources"]
FAILED = 'E0101 10:00:00.000000 7 run.go:72] "command failed" err="{}"\n'
INVALID = "failed to validate kubelet configuration, error: {}, path: &TypeMeta{{Kind:,APIVersion:,}}"
EXPECTED = "invalid configuration: maxOpenFiles (--max-open-files) -1 must not be a negative number"


def write(host: Host, path: str, text: str = "") -> Path:
    target = Path(host.real(path))
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(text)
    return target


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    monkeypatch.setattr(os, "cpu_count", lambda: 4)
    made = Host(str(tmp_path))
    write(made, "/proc/meminfo", "MemTotal:       16303428 kB\n")
    write(made, "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf")
    write(made, "/var/lib/kubelet/config.yaml", "maxPods: 110\nevictionHard:\n  nodefs.available: 5%\n")
    return made


def configure(host: Host, **options: Any) -> list[str]:
    """Returns the changed paths. A second run must change nothing."""
    files = Files(host)
    plan = make_plan(host, files, params(kubelet_config=options))
    apply_plan(host, files, plan, 1, check_mode=False)
    assert make_plan(host, files, params(kubelet_config=options)).steps() == []
    return plan.files.changed


def effective(host: Host) -> dict[str, Any]:
    return dropins.read_effective_config(host) or {}


def test_a_running_node_gets_no_file_by_default(host: Host) -> None:
    write(host, dropins.KUBELET_CONF)
    assert configure(host, cluster_defaults=BOTH, cluster_config={"shutdownGracePeriod": "60s"}) == []


def test_a_node_keeps_the_defaults_that_it_joined_with(host: Host) -> None:
    configure(host, cluster_defaults=BOTH)
    write(host, dropins.KUBELET_CONF)
    assert configure(host, cluster_defaults=[]) == []
    assert read_kubelet_facts(host)["cluster_defaults"] == BOTH
    assert effective(host)["kubeReserved"] == {"cpu": "80m", "memory": "2688Mi"}
    assert effective(host)["shutdownGracePeriod"] == "45s"
    assert "InhibitDelayMaxSec=45\n" in (host.read_text(dropins.LOGIND) or "")
    assert f"--config-dir={FOLDER}" in (host.read_text(dropins.UNIT_DROP_IN) or "")


def test_a_machine_that_was_prepared_for_another_cluster_loses_its_defaults(host: Host) -> None:
    configure(host, cluster_defaults=BOTH)
    configure(host, cluster_defaults=[])
    assert read_kubelet_facts(host) == {"cluster_defaults": [], "drop_ins": [], "logind": False}


def test_opting_in_lasts_only_while_the_inventory_says_so(host: Host) -> None:
    write(host, dropins.KUBELET_CONF)
    configure(host, reserve_resources="true", graceful_shutdown=True)
    assert {"kubeReserved", "shutdownGracePeriod"} <= effective(host).keys()
    assert sorted(configure(host)) == [dropins.LOGIND, dropins.DEFAULTS]


def test_settings_are_merged_and_go_away_when_they_are_removed(host: Host) -> None:
    before = effective(host)
    configure(host, config={"maxPods": 20, "evictionHard": {"memory.available": "1Gi"}})
    assert effective(host)["maxPods"] == 20
    assert effective(host)["evictionHard"] == {"memory.available": "1Gi", "nodefs.available": "5%"}
    assert yaml.safe_load(host.read_text(dropins.INVENTORY) or "")["kind"] == "KubeletConfiguration"
    stray = write(host, f"{FOLDER}/90-manual.conf", "maxPods: 5\n")
    configure(host)
    assert not stray.exists()
    assert effective(host) == before


def test_logind_waits_as_long_as_the_kubelet(host: Host) -> None:
    periods = [{"priority": 0, "shutdownGracePeriodSeconds": 100}, {"priority": 9, "shutdownGracePeriodSeconds": 20}]
    configure(host, cluster_defaults=BOTH, config={"shutdownGracePeriodByPodPriority": periods})
    assert "shutdownGracePeriod" not in effective(host)
    assert "InhibitDelayMaxSec=120\n" in (host.read_text(dropins.LOGIND) or "")
    assert os.path.basename(dropins.LOGIND) > "unattended-upgrades-logind-maxdelay.conf"


@pytest.mark.parametrize(
    ("old", "new", "discarded"),
    [
        ({}, {"cpuManagerPolicy": "static"}, True),
        ({"cpuManagerPolicy": "static"}, {}, True),
        ({"cpuManagerPolicy": "static"}, {"cpuManagerPolicy": "static", "reservedSystemCPUs": "0,1"}, True),
        ({"cpuManagerPolicy": "static"}, {"cpuManagerPolicy": "static", "maxPods": 9}, False),
        ({}, {"reservedSystemCPUs": "0"}, False),
    ],
)
def test_checkpoints_are_discarded_only_if_they_no_longer_fit(
    host: Host, old: dict[str, Any], new: dict[str, Any], discarded: bool
) -> None:
    configure(host, config=old, reserve_resources=True)
    write(host, dropins.CHECKPOINTS[0])
    configure(host, config=new, reserve_resources=True)
    assert host.exists(dropins.STALE_CHECKPOINTS) == discarded


def test_the_role_refuses_invalid_settings_without_preflight(host: Host) -> None:
    with pytest.raises(InputError, match="Did you mean maxPods"):
        configure(host, config={"maxpods": 20})


def test_a_masked_logind_is_detected(host: Host) -> None:
    write(host, SYSTEM_BUS)
    assert read_kubelet_facts(host)["logind"]
    os.symlink(os.devnull, host.real(LOGIND_OVERRIDE))
    assert not read_kubelet_facts(host)["logind"]


def test_reset_removes_every_file(host: Host) -> None:
    configure(host, cluster_defaults=BOTH)
    for path in (dropins.UNIT_DROP_IN, dropins.LOGIND):
        assert path in owned.MARKED
        assert owned.is_marked(host.read_text(path))
    assert ROOT in owned.TREES


@pytest.mark.parametrize(
    ("error", "found"),
    [
        (INVALID.format(EXPECTED), []),
        (INVALID.format(f"[invalid configuration: port is bad, {EXPECTED}]"), ["port is bad"]),
        (INVALID.format(f"[{EXPECTED}, invalid taint: a]"), ["invalid taint: a"]),
        ("failed to parse kubelet flag: unknown flag: --max-open-files", []),
        ('unrecognized feature gate: \\"Nope\\"', ['unrecognized feature gate: "Nope"']),
    ],
)
def test_only_unexpected_errors_of_the_kubelet_count(error: str, found: list[str]) -> None:
    assert errors_in(FAILED.format(error)) == found
    assert errors_in(f'{{"ts":1,"msg":"command failed","err":"{error}"}}') == found


def test_a_panic_of_the_kubelet_counts() -> None:
    output = (
        "Flag --max-open-files has been deprecated\n"
        "panic: failed to merge global and in-flight KubeletConfiguration while setting defaults, "
        "error: unrecognized feature gate: NoSuchGate\n\ngoroutine 1 [running]:\n"
    )
    assert errors_in(output) == ["unrecognized feature gate: NoSuchGate"]


def test_the_kubelet_sees_the_new_files_before_they_are_written(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    script = f"""#!/bin/sh
grep -qr Nope "${{3#--config-dir=}}" && echo '{FAILED.format("unrecognized feature gate: Nope").strip()}' >&2
exit 1
"""
    kubelet = write(host, "/usr/bin/kubelet", script)
    kubelet.chmod(0o755)
    monkeypatch.setattr(host, "run", lambda argv: Host().run([str(kubelet), *argv[1:]]))
    options = {"extra_args": ["--v=2"], "config": {"featureGates": {"Nope": True}}}
    with pytest.raises(InputError, match="unrecognized feature gate: Nope"):
        validate_dropins(host, dropins.plan_dropins(host, options))
    validate_dropins(host, dropins.plan_dropins(host, {**options, "config": {"maxPods": 3}}))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a power cut, the first control plane boots alone and without its etcd disk. It must not start a second cluster.

The checks run while cp1 is alone, because a snapshot from the returning members could overwrite a second cluster.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from lab import faults
from lab.errors import LabError
from tests.e2e.quick_start_site import PROXY, WORKER, QuickStartSite
from tests.e2e.upgrading import ALL_UP, backends

FIRST, OTHERS = "cp1", ["cp2", "cp3"]
DATA, DISK = "/var/lib/etcd/member", "/var/lib/etcd/member.disk"
LOGS = "/var/log/pods/kube-system_etcd-*/etcd/*.log"
VERIFY = ("playbooks/verify.yml", "-e", "verify_probe_pods=false")
MARKER = "before-the-power-cut"


def shell(site: QuickStartSite, node: str, script: str) -> str:
    """Return the script's output, even if it fails."""
    return site.on(node, "sh", "-c", f"({script}) 2>/dev/null || true").strip()


def wait_for(what: str, condition: Callable[[], object], seconds: float = 300) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"waited {seconds:g} s for {what}"
        time.sleep(1)


def power_on(site: QuickStartSite, names: list[str]) -> None:
    faults.start(site.settings, names)
    site.provision(names)


def marker_is_served(site: QuickStartSite) -> bool:
    try:
        with site.api(server=PROXY, retries=0) as api, site.behind_proxy():
            api.core.read_namespaced_config_map(MARKER, "default", _request_timeout=5.0)
    except LabError:
        return False
    return True


def assert_etcd_refuses(site: QuickStartSite) -> None:
    """Wait for etcd's next start on cp1, which either exits or creates a write-ahead log."""
    outcome = f"ls {DATA}/wal; grep -l 'cannot fetch cluster info from peer urls' {LOGS}"
    wait_for("etcd to start on cp1", lambda: shell(site, FIRST, outcome))
    assert shell(site, FIRST, f"ls {DATA}/wal") == "", "cp1 has bootstrapped a new cluster"


def test_every_member_was_guarded_without_a_restart(site: QuickStartSite) -> None:
    for node in (FIRST, *OTHERS):
        manifest = site.on(node, "cat", "/etc/kubernetes/manifests/etcd.yaml")
        assert f"- --initial-cluster={node}=" in manifest
        assert "- --initial-cluster-state=existing" in manifest
        assert "/var/lib/etcd" in site.on(node, "systemctl", "show", "kubelet", "-P", "RequiresMountsFor").split()
    # This is still the process that bootstrapped the cluster.
    assert "--initial-cluster-state" not in site.on(FIRST, "pgrep", "-ax", "etcd")


def test_etcd_refuses_to_restart_without_its_data(site: QuickStartSite) -> None:
    """The kubelet keeps running, so this shows that it has taken the new flags from the manifest."""
    with site.api() as api:
        api.core.create_namespaced_config_map("default", {"metadata": {"name": MARKER}})
    faults.kill(site.settings, OTHERS)
    site.on(FIRST, "mv", DATA, DISK)
    faults.signal_process(site.settings, FIRST, "etcd")
    assert_etcd_refuses(site)


def test_the_first_control_plane_serves_nothing_when_it_boots_alone(site: QuickStartSite) -> None:
    site.on(FIRST, "sh", "-c", f"systemctl stop kubelet; rm -rf {DATA} {LOGS}")
    faults.kill(site.settings, [FIRST])
    power_on(site, [FIRST])
    assert_etcd_refuses(site)
    with site.api(FIRST, retries=0) as api:
        assert not api.is_ready()


def test_the_others_return_with_the_data_and_verify_names_the_member(site: QuickStartSite) -> None:
    power_on(site, OTHERS)
    wait_for("the API", lambda: marker_is_served(site))
    # HAProxy balances connections, so open more of them than it has backends.
    for _connection in range(9):
        with site.api(server=PROXY) as api, site.behind_proxy():
            api.core.read_namespaced_config_map(MARKER, "default")
    run = site.play(*VERIFY, "-e", "verify_timeout=1")
    assert run.status != 0
    (row,) = (row for row in run.verify["rows"] if row["check"] == "etcd data")
    assert (row["subject"], row["status"]) == (FIRST, "fail")
    assert f"replace_node -i {site.inventory} -e nodes=cp1" in row["next_step"]


def test_the_member_returns_with_its_disk(site: QuickStartSite) -> None:
    site.on(FIRST, "systemctl", "stop", "kubelet")
    wait_for("etcd to exit", lambda: not shell(site, FIRST, "pgrep -x etcd"))
    site.on(FIRST, "sh", "-c", f"rm -rf {DATA} && mv -T {DISK} {DATA}")
    # A reboot, as the documentation says. It also ends the kubelet's back-off.
    faults.kill(site.settings, [FIRST])
    power_on(site, [FIRST])
    wait_for("three API servers", lambda: backends(site, WORKER) == ALL_UP)
    with site.api() as api:
        api.core.delete_namespaced_config_map(MARKER, "default")
    run = site.play("playbooks/verify.yml")
    assert run.status == 0, run.end()
    assert [row["status"] for row in run.verify["rows"] if row["check"] == "etcd data"] == ["ok"]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repository's key expires or does not match, with real apt (sqv on Debian 13, gpgv on Debian 12) and real dnf."""

from __future__ import annotations

import base64
import json
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Rerun, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import APT_KEY, APT_SOURCE, DNF_SOURCE
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.software import HOST_PACKAGES
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import repository_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.openpgp import armor, read_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.package_repository import Apt
from lab import nodes, publishing, rocky
from lab.podman import exec_argv
from lab.settings import CHECKOUT
from tests import failed_runs
from tests.e2e.support import Run, Site, own_lab
from tests.lanes import KUBE_VERSION, ROCKY_LAB

# Long enough for one installation on a busy machine.
LIFETIME = 75
TASKS = CHECKOUT / "playbooks" / "tasks" / "software"


@dataclass
class Node:
    """A machine that uses the repository whose key expires."""

    site: Site
    upstream: publishing.MockUpstream
    system: str
    fingerprint: str = ""

    @property
    def uses_dnf(self) -> bool:
        return self.system == rocky.NAME

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        argv = exec_argv(self.site.settings, "cp1", ["sh", "-ec", f"exec 2>&1; {script}"])
        return subprocess.run(argv, capture_output=True, text=True, check=False, timeout=300)

    def update(self) -> subprocess.CompletedProcess[str]:
        """Refresh the packages as a user would. apt reads only this source, because the lab has no Debian mirror."""
        if self.uses_dnf:
            return self.shell("dnf --assumeyes --refresh upgrade")
        return self.shell(f"rm -f /var/lib/apt/lists/*InRelease; {' '.join(Apt().refresh())}")

    def install(self, package: str) -> Run:
        secret = base64.b64encode(self.upstream.password.encode()).decode()
        arguments = {
            **repository_of(KUBE_VERSION, "rpm" if self.uses_dnf else "deb", publishing.RESIGNED),
            "manager": "dnf" if self.uses_dnf else "apt",
            "fingerprint": self.fingerprint,
            "packages": [package],
            "version": KUBE_VERSION,
            "ca_pem": self.upstream.company_ca,
            "logins": {publishing.MIRROR: {"username": publishing.USER, "secret_b64": secret}},
        }
        playbook = self.site.work / "install.yml"
        tasks = [{"quorum.kubeadm.release_packages": arguments}]
        playbook.write_text(json.dumps([{"hosts": "cp1", "gather_facts": False, "tasks": tasks}]))
        return self.site.play(str(playbook))

    def prepare(self, **inventory: object) -> Run:
        """Run the tasks of `site` that install software, with these inventory variables."""
        family = "RedHat" if self.uses_dnf else "Debian"
        variables = {
            "kube_source": "public",
            "kube_source_repository": publishing.RESIGNED,
            "kube_source_key_fingerprint": self.fingerprint,
            "kube_source_checksums": self.upstream.checksums,
            "kube_source_ca": self.upstream.company_ca,
            "kube_source_logins": {
                publishing.MIRROR: {"username": publishing.USER, "password": self.upstream.password}
            },
            "kube_bundle_dir": "/srv/delivered",
            "kube_bundle_arch": "amd64",
            "kube_bundle_os_family": family,
            "kube_host_os_family": family,
            "kube_host_installed_packages": [] if self.uses_dnf else HOST_PACKAGES[family],
        }
        tasks = [
            {"import_tasks": str(TASKS / "fetch.yml")},
            {"import_role": {"name": "quorum.kubeadm.kube_host"}},
            {"import_tasks": str(TASKS / "install_binaries.yml")},
        ]
        playbook = self.site.work / "prepare.yml"
        playbook.write_text(
            json.dumps([{"hosts": "cp1", "gather_facts": False, "vars": variables | inventory, "tasks": tasks}])
        )
        return self.site.play(str(playbook))

    def has_packages(self) -> bool:
        return self.shell("rpm -q kubelet" if self.uses_dnf else "dpkg --status kubelet").returncode == 0

    def binaries(self) -> str:
        """Changes if one of them is replaced, even by the same content."""
        listed = self.shell("cd /usr/bin; stat -c '%n %i %Z' kubeadm kubelet kubectl /opt/cni/bin/bridge")
        works(listed)
        return listed.stdout


@pytest.fixture(params=["trixie", "bookworm", rocky.NAME])
def node(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Node]:
    settings = own_lab(ROCKY_LAB)
    site = Site(settings, ("cp1",), tmp_path)
    try:
        site.cluster.recreate(request.param)
        upstream = publishing.up(settings, KUBE_VERSION)
        publishing.make_known(upstream, ["cp1"])
        publishing.fence(settings, ["cp1"])
        yield Node(site, upstream, request.param)
    finally:
        nodes.down(settings)


def passed(run: Run) -> Run:
    assert run.status == 0, run.end()
    return run


def works(done: subprocess.CompletedProcess[str]) -> None:
    assert done.returncode == 0, done.stdout


def test_the_key_expires_and_is_renewed(node: Node) -> None:
    node.fingerprint = node.upstream.sign(LIFETIME)
    expiry = time.time() + LIFETIME
    assert "key expires on" in passed(node.install("kubectl")).text
    if node.uses_dnf:
        # Recreate the first release's setup, in which dnf checks the index with a cached copy of the key.
        # skip_if_unavailable=0 is the default on RHEL.
        edits = "s/repo_gpgcheck=0/repo_gpgcheck=1/; s/skip_if_unavailable=1/skip_if_unavailable=0/"
        works(node.shell(f"sed -i '{edits}' {DNF_SOURCE}"))
        works(node.update())
    time.sleep(max(0.0, expiry + 2 - time.time()))
    # sqv accepts a signature that was made before the key expired.
    assert (node.update().returncode == 0) == (node.system == "trixie")

    # Upstream has not renewed the key: the node is configured, but nothing is installed.
    assert "key expired on" in passed(node.install("kubectl")).text
    if node.uses_dnf:
        works(node.update())
    assert "key has expired" in node.install("kubeadm").problem()

    node.upstream.renew()
    assert "key expire" not in passed(node.install("kubeadm")).text
    assert node.shell("kubeadm version -o short").stdout.strip() == f"v{KUBE_VERSION}"
    works(node.update())
    assert passed(node.install("kubeadm")).changed() == {}

    if node.uses_dnf:
        publishing.down(node.site.settings)
        works(node.update())
    else:
        # Recreate the first release's state after a renewal, with only the renewed copy of the key.
        renewed = read_keys(node.shell(f"cat {APT_KEY}").stdout, APT_KEY)[0]
        works(node.shell(f"printf %s '{armor(renewed)}' >{APT_KEY}"))
        assert (node.update().returncode == 0) == (node.system == "bookworm")
        passed(node.install("kubeadm"))
        works(node.update())


def advised_setting(failures: Path) -> dict[str, object]:
    """The one way on that needs only a given value and another run."""
    ((_host, step),) = failed_runs.next_steps(failures)
    (setting,) = [
        first
        for first, *rest in step.alternatives
        if isinstance(first, SetVariable) and first.value is not None and rest == [Rerun()]
    ]
    return {setting.name: setting.value}


def test_the_advice_installs_kubernetes_without_the_repository(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    failures = node.site.work / "failures"
    for name, value in failed_runs.recording(failures).items():
        monkeypatch.setenv(name, value)
    node.fingerprint = node.upstream.sign(0)
    assert "key has expired" in node.prepare().problem()
    advice = advised_setting(failures)

    # This key is valid, but has not signed the repository.
    failures.write_text("")
    other_key = next(node.upstream.tree.glob("www/pkgs.k8s.io/core*/**/Release.key")).read_text()
    run = node.prepare(kube_source_key=other_key, kube_source_key_fingerprint=node.upstream.fingerprint)
    assert "packages cannot be verified" in run.problem(), run.end()
    assert advised_setting(failures) == advice
    works(node.shell("test ! -e /usr/bin/kubelet"))

    passed(node.prepare(**advice))
    assert node.shell("kubelet --version").stdout.split()[-1] == f"v{KUBE_VERSION}"
    assert not node.has_packages()
    works(node.shell(f"test -x /opt/cni/bin/bridge -a ! -e {APT_SOURCE} -a ! -e {DNF_SOURCE}"))

    # The key is renewed, and the node returns to packages.
    node.upstream.renew()
    passed(node.prepare())
    assert node.has_packages()

    # A node with packages keeps them.
    before = node.binaries()
    passed(node.prepare(**advice))
    assert node.binaries() == before
    assert passed(node.prepare(**advice)).changed() == {}

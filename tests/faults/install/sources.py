# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install with `site` from each software source on each Debian release, and try broken sources."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from functools import cached_property, partial
from pathlib import Path
from typing import Any

from lab import publishing
from lab.debian import SUITES
from lab.podman import inside
from lab.publishing import MIRROR, USER, MockUpstream
from lab.settings import CHECKOUT
from lab.shell import say
from tests.e2e.support import PLAYBOOK, Run, Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import outcome, problem_of
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
DELIVERED = f"/srv/delivered/{KUBE_VERSION}"
SERVICES = "systemctl is-active containerd kubelet || true"
REGISTRIES = """unqualified-search-registries = []
[[registry]]
prefix = "registry.k8s.io"
location = "{address}"
insecure = true
[[registry]]
prefix = "ghcr.io"
location = "{address}"
insecure = true
"""


# Images that only control planes run.
CONTROL_PLANE_IMAGES = ("/kube-apiserver:", "/kube-controller-manager:", "/kube-scheduler:", "/etcd:")
LIST_IMAGES = "ctr -n k8s.io images ls -q"
IMPORTS = ("images | ", "pull_images | ")
SETUP = (
    "1 load balancer, 3 control planes and 1 worker, fresh for each step. No packet may leave the lab, and a second "
    "run must change nothing. Upstream's names lead to the lab's mock, and the mirror has a login and its own CA. The "
    "bundle is made by `bundle`, signed, and shared from host to host."
)


@dataclass(frozen=True)
class SourceResult:
    """An installation from one source: the durations of the first and second run, and the MiB the hosts fetched.

    imports: seconds spent in tasks that import or pull images, as the sum over all hosts, the elapsed time, and the
    part of that time in which no host did anything else.
    """

    suite: str
    source: str
    first: float = 0.0
    second: float = 0.0
    fetched: dict[str, float] = field(default_factory=dict)
    imports: dict[str, float] = field(default_factory=dict)
    problem: str = ""


class SourceCampaign:
    """Installs from upstream, from a company mirror and from a bundle."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.settings = site.settings

    def publish(self) -> MockUpstream:
        """Start the upstream server. It is one of the lab's machines, so each new lab needs it started again."""
        return publishing.up(self.settings, KUBE_VERSION)

    def variables(self, source: str, upstream: MockUpstream, bundle: Path | None) -> dict[str, Any]:
        """The variables that an administrator would set for this source."""
        if source == "bundle":
            keys = (self.site.work / "bundle.pub").read_text()
            return {
                "kube_source": "bundle", "kube_bundle_file": str(bundle), "kube_bundle_dir": DELIVERED,
                "kube_bundle_key": keys, "kube_bundle_share": True,
            }  # fmt: skip
        shared = {
            "kube_source": source,
            "kube_bundle_dir": DELIVERED,
            "kube_source_key_fingerprint": upstream.fingerprint,
            "kube_source_checksums": upstream.checksums,
        }
        if source == "public":
            return shared
        endpoints = {"endpoints": [{"url": f"https://{MIRROR}", "ca": upstream.company_ca}]}
        return {
            **shared,
            "kube_source_repository": f"https://{MIRROR}/apt/v{{series}}/{{kind}}",
            "kube_source_files": f"https://{MIRROR}/files",
            "kube_source_ca": upstream.company_ca,
            "kube_source_logins": {MIRROR: {"username": USER, "password": upstream.password}},
            "containerd_registry_mirrors": {"registry.k8s.io": endpoints, "ghcr.io": endpoints},
        }

    def make_bundle(self) -> Path:
        """Build a signed bundle from upstream with playbooks/bundle.yml."""
        upstream, work = self.publish(), self.site.work
        target, key = work / f"kubernetes-{KUBE_VERSION}-amd64.tar", work / "bundle.key"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", str(key)], check=True)
        subprocess.run(["openssl", "pkey", "-in", str(key), "-pubout", "-out", str(work / "bundle.pub")], check=True)
        # skopeo needs this configuration, because the upstream host names do not resolve on this machine.
        registries = work / "home" / ".config" / "containers" / "registries.conf"
        registries.parent.mkdir(parents=True)
        registries.write_text(REGISTRIES.format(address=upstream.address))
        given = {
            "kube_version": KUBE_VERSION,
            "kube_bundle_arch": "amd64",
            "kube_bundle_dest": str(target),
            "kube_bundle_signing_key_file": str(key),
            "kube_source_files": f"http://{upstream.address}/files",
            "kube_source_checksums": upstream.checksums,
        }
        env = {**os.environ, "HOME": str(work / "home"), "XDG_CACHE_HOME": str(work)}
        env["ANSIBLE_STDOUT_CALLBACK"] = "default"
        argv = [str(PLAYBOOK), "playbooks/bundle.yml", "-e", json.dumps(given)]
        for words in (["--check"], []):
            done = subprocess.run(
                [*argv, *words], cwd=CHECKOUT, env=env, capture_output=True, text=True, timeout=900, check=False
            )
            say(done.stdout[-4000:])
            if done.returncode:
                raise RuntimeError(f"bundle.yml failed: {done.stdout[-2000:]}{done.stderr[-1000:]}")
        return target

    def blank(self, suite: str) -> MockUpstream:
        """Create machines that resolve the upstream host names but cannot reach anything outside the lab."""
        self.site.cluster.recreate(suite)
        upstream = self.publish()
        publishing.make_known(upstream, MACHINES)
        publishing.fence(self.settings, MACHINES)
        return upstream

    def play(self, variables: dict[str, Any]) -> tuple[Run, float]:
        """Run site.yml with these variables, which are in a file because some are secret."""
        path = self.site.work / "source.json"
        path.write_text(json.dumps(variables))
        path.chmod(0o600)
        began = time.monotonic()
        return self.site.play("site.yml", "-e", f"@{path}"), time.monotonic() - began

    def install_through(self, suite: str, source: str, bundle: Path | None) -> SourceResult:
        """Install on fresh machines, then rerun."""
        upstream = self.blank(suite)
        if source == "bundle":
            publishing.down(self.settings)
        variables = self.variables(source, upstream, bundle)
        run, first = self.play(variables)
        if problem := problem_of(run):
            return SourceResult(suite, source, first, problem=problem)
        fetched = {name: self._mib(source, upstream, name) for name in MACHINES[1:]}
        again, second = self.play(variables)
        escaped = {name: count for name, count in publishing.rejected_packets(self.settings, MACHINES).items() if count}
        foreign = [ref for ref in inside(self.settings, "w1", LIST_IMAGES).split() if is_control_plane_image(ref)]
        problem = again.problem()
        if not problem and again.changed():
            problem = f"the second run changed {again.changed()}"
        if not problem and escaped:
            problem = f"packets tried to leave the lab: {escaped}"
        if not problem and foreign:
            problem = f"the worker has images of control planes: {foreign}"
        return SourceResult(suite, source, first, second, fetched, imports(run.budget), problem)

    def _mib(self, source: str, upstream: MockUpstream, name: str) -> float:
        """The MiB that a host fetched, according to the servers' log or the size of the bundle files on the host."""
        if source == "bundle":
            return int(inside(self.settings, name, f"du -sb {DELIVERED}").split()[0]) / (1 << 20)
        return upstream.fetched()[self.settings.node(name).address] / (1 << 20)

    def broken(self) -> Iterator[str]:
        """Try each broken source, and yield the problems."""
        upstream = self.blank(SUITES[0])
        mirror = self.variables("mirror", upstream, None)
        wrong = {"https://github.com/opencontainers/runc/releases/download/v1.5.2/runc.amd64": "0" * 64}
        cases: dict[str, tuple[dict[str, Any], str]] = {
            "a portal answers 200 with its page": ({"kube_source_files": f"https://{MIRROR}/portal"}, "a web page"),
            "a mirror is away": ({"kube_source_files": f"https://{MIRROR}:4430/files"}, "did not respond"),
            "a wrong checksum": ({"kube_source_checksums": upstream.checksums | wrong}, "expected SHA-256"),
            "an expired repository key": (
                {"kube_source_repository": f"https://{MIRROR}/expired/v{{series}}/{{kind}}",
                 "kube_source_key_fingerprint": ""},
                "expired on",
            ),
            "another repository key": ({"kube_source_key_fingerprint": "0" * 40}, "the expected fingerprint"),
        }  # fmt: skip
        for name, (change, words) in cases.items():
            run, _seconds = self.play({**mirror, **change})
            active = {node: inside(self.settings, node, SERVICES).split() for node in MACHINES[1:]}
            touched = [node for node, states in active.items() if "active" in states]
            if not run.status:
                yield f"{name}: site did not fail"
            elif words not in run.text:
                yield f"{name}: the error message lacks: {words}"
            elif touched:
                yield f"{name}: services were started on {touched}"

    @cached_property
    def bundle(self) -> Path:
        return self.make_bundle()

    def install(self, suite: str, source: str) -> str:
        result = self.install_through(suite, source, self.bundle if source == "bundle" else None)
        fetched = ", ".join(f"{name} {mib:.0f}" for name, mib in result.fetched.items())
        note = f"first run {result.first:.0f} s, second {result.second:.0f} s; MiB fetched: {fetched}"
        return outcome([result.problem], note, is_recoverable=True)

    def steps(self) -> Steps:
        installs = [
            (f"`site` on Debian {suite} with `kube_source: {source}`", partial(self.install, suite, source))
            for suite in SUITES
            for source in ("bundle", "public", "mirror")
        ]
        broken = "a portal, a dead mirror, a wrong checksum, an expired key and another key are refused"
        return [*installs, (broken, lambda: outcome(self.broken()))]


def is_control_plane_image(ref: str) -> bool:
    """Whether only control planes need this image. References by digest have no name, so they never match."""
    return any(name in ref for name in CONTROL_PLANE_IMAGES)


def imports(budget: dict[str, Any]) -> dict[str, float]:
    """Seconds of the tasks that bring images to the hosts, from the report of the ssh_calls callback."""
    rows = [row for row in budget["tasks"] if row["name"].rpartition(" : ")[2].startswith(IMPORTS)]
    return {name: sum(row[key] for row in rows) for name, key in
            (("all hosts", "call_seconds"), ("clock", "wall"), ("alone", "alone"))}  # fmt: skip


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: SourceCampaign(site).steps()}, only)

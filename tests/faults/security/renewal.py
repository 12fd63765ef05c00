# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificate renewal: under load, repeated, killed, after everything has expired, and with a CA that expires soon.

The certificates really expire: kubeadm issues them with a lifetime of minutes, and the test waits for the API to go
down. The same cluster first has its encryption key rotated.
"""

from __future__ import annotations

import json
import re
import ssl
import time
from collections.abc import Callable, Collection, Iterator
from datetime import datetime, timedelta, timezone
from functools import partial

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import LOCK_FILE
from lab.errors import LabError
from lab.releases import release
from lab.shell import parallel
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, watched
from tests.e2e.workload import Workload
from tests.faults.security.rotate_key import RotationCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.cases import observed, save_text
from tests.faults.support.killing import Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import StepAction, outcome
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
CPUS = 1.0
IMAGE = release(KUBE_VERSION).test_image
PLAYBOOK = "playbooks/renew_certificates.yml"
UNIT = "quorum-kubeadm-certificates.service"
DONE = "the new certificates are served"
CA_REFUSAL = re.compile(r"(cp2: the CA ca expire[sd] on \S+) .*?rotate_ca")
# Both the playbook and the timers consider a certificate due when it has this little time left.
DUE = timedelta(days=20)
PKI, KUBELET_PEM = "/etc/kubernetes/pki", "/var/lib/kubelet/pki/kubelet-client-current.pem"
# The certificate file served on each port.
SERVED = {6443: f"{PKI}/apiserver.crt", 2379: f"{PKI}/etcd/server.crt", 2380: f"{PKI}/etcd/peer.crt"}
COMPONENTS = "etcd kube-apiserver kube-controller-manager kube-scheduler"
# The lifetime of the short-lived certificates in seconds, just long enough to start everything with them.
LIFE = 240
SHORT = {
    "apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "ClusterConfiguration", "encryptionAlgorithm": "ECDSA-P256",
    "certificateValidityPeriod": f"{LIFE}s",
}  # fmt: skip
KILLED = (
    Point("the first control plane's static pods are stopped", r"TASK .*renew \| Renew, restart", 6),
    Point("the second control plane has left HAProxy", r"TASK .*prepare_stop \| Transfer etcd leadership", 0.2, 2),
)
SETUP = (
    "2 load balancers, 3 control planes and 2 workers, each limited to one core. Under the prober, four clients read "
    "or write ten times a second through the VIP. Certificates really expire: kubeadm issues them with a lifetime of "
    "minutes. After each renewal, what every port serves is compared with its file."
)


class RenewalCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.planes = [name for name in site.cluster.names if name.startswith("cp")]
        self.workload = Workload(site)

    def steps(self) -> Steps:
        return (
            ("`renew_certificates` renews everything under the prober", self.under_the_prober),
            ("a second run changes nothing", self.second),
            ("the timers' units renew under the prober, all started at once", self.by_timers),
            ("a CA that expires in 30 days is refused", partial(self.refused, timedelta(days=30))),
            ("an expired CA is refused", partial(self.refused, timedelta(days=-1))),
            ("all certificates have expired, and the API is down", self.everything_expired),
            (f"the renewal is killed {len(KILLED)} times, and finishes", self.killed),
        )

    def play(self, *words: str) -> Run:
        return self.site.play(PLAYBOOK, *GENTLY, *words)

    def files(self) -> dict[str, dict[str, str]]:
        """Digests of all files with certificates or keys, by control plane."""
        script = "find /etc/kubernetes /var/lib/kubelet/pki -type f | xargs sha256sum"
        return {
            name: {path: digest for digest, path in map(str.split, self.site.on(name, "sh", "-c", script).splitlines())}
            for name in self.planes
        }

    def wrong(self) -> list[str]:
        """Ports that serve a different certificate than their file holds, and files left behind by a renewal."""
        found = []
        for name in self.planes:
            address = self.site.settings.node(name).address
            for port, path in SERVED.items():
                served = ssl.get_server_certificate((address, port), timeout=10)
                if served.split() != self.site.on(name, "cat", path).split():
                    found.append(f"{name} serves another certificate on port {port} than {path} has")
        left = "ls -d /var/lib/quorum-kubeadm/certificates /etc/kubernetes/quorum-kubeadm.json 2>/dev/null || true"
        nodes = [name for name in self.site.cluster.names if not name.startswith("lb")]
        return found + [
            f"{name} keeps {kept}" for name in nodes if (kept := self.site.on(name, "sh", "-c", left).split())
        ]

    def under_the_prober(self) -> str:
        self.workload.start(IMAGE)
        return self._watched("renewal", lambda: self.play("-e", "renew_all=true").problem())

    def by_timers(self) -> str:
        """Start the timer units on all control planes at once. Only the Lease serializes them."""
        self.shorten(DUE)
        run = self.site.play("site.yml", "-e", json.dumps({"kube_certificates_renewal_timer": True}))
        # The run that installed the cluster reserves its host for half an hour, which would block the timer's unit.
        self.site.on(self.planes[0], "rm", "-f", LOCK_FILE)

        def work() -> str:
            # A unit that fails logs the reason to its journal.
            parallel(lambda name: self.site.on(name, "sh", "-c", f"systemctl start {UNIT} || true"), self.planes)
            journals = {name: self.site.on(name, "journalctl", "-u", UNIT, "-o", "cat") for name in self.planes}
            save_text("renewal-journals", "\n".join(f"{name}\n{text}" for name, text in journals.items()))
            return "; ".join(f"{name}: {text[-300:]}" for name, text in journals.items() if DONE not in text)

        return self._watched("renewal-timers", lambda: run.problem() or work())

    def _watched(self, name: str, renew: StepAction) -> str:
        """Renew everything while clients use the cluster."""
        before = self.files()
        with watched(self.site, self.workload, name) as seen:
            problem = renew()
        after = self.files()
        kept = [
            f"{path} on {host} was not renewed"
            for host in self.planes
            for path, digest in after[host].items()
            if _is_renewed(path) and before[host].get(path) == digest
        ]
        return outcome([problem, *kept, *self.wrong(), *seen.problems], observed(seen), is_recoverable=not problem)

    def second(self) -> str:
        """A second run must change and restart nothing, because nothing is due."""
        files, processes = self.files(), self.site.cluster.processes()
        run = self.play()
        wrong = [run.problem()] if run.problem() else []
        wrong += [f"changed: {run.changed()}"] if run.changed() else []
        wrong += ["files changed"] if self.files() != files else []
        wrong += ["processes were restarted"] if self.site.cluster.processes() != processes else []
        note = "nothing is due" if "no certificate is due" in run.text else "the run does not say that nothing is due"
        return outcome(wrong, note, is_recoverable=True)

    def killed(self) -> str:
        """Kill the renewal twice, then run it to completion."""
        self.shorten(DUE)
        missed = [f"not reached: {point.name}" for point in KILLED if not kill_at(self.site, PLAYBOOK, point).reached]
        return outcome([*missed, self.whole(self.play())])

    def whole(self, run: Run) -> str:
        """The problems after a run that should have renewed everything."""
        return run.problem() or "; ".join(filter(None, [*self.wrong(), self.second()]))

    def shorten(self, life: timedelta) -> None:
        """Reissue the control plane certificates with this lifetime and restart everything to pick them up."""
        document = json.dumps(SHORT | {
            "kubernetesVersion": f"v{self.site.version}", "certificateValidityPeriod": f"{life.total_seconds():.0f}s",
        })  # fmt: skip
        for name in self.planes:
            self.site.on(name, "sh", "-c", f"echo '{document}' > /run/short.json")
            self.site.on(name, "kubeadm", "certs", "renew", "all", "--config", "/run/short.json")
            self.site.on(name, "rm", "/run/short.json")
            # The backoff from earlier kills can last minutes. So can the shutdown of an API server without its etcd.
            self.site.on(name, "sh", "-c", f"kill -KILL $(pidof {COMPONENTS}); systemctl restart kubelet")
            self._wait(partial(self.ready, name), f"{name} did not come back")

    def ready(self, name: str) -> bool:
        """Whether the control plane's own API server is ready, for a client that verifies its certificate."""
        server = f"--server https://{self.site.settings.node(name).address}:6443"
        output = self.site.on(name, "sh", "-c", (
            f"kubectl --kubeconfig /etc/kubernetes/admin.conf {server} --request-timeout 3s get --raw /readyz 2>&1"
            " || true"
        ))  # fmt: skip
        return output.strip() == "ok"

    def _wait(self, ask: Callable[[], bool], what: str, seconds: float = 240) -> None:
        deadline = time.monotonic() + seconds
        while not ask():
            if time.monotonic() > deadline:
                raise LabError(what)
            time.sleep(2)

    def refused(self, ends: timedelta) -> str:
        """If the CA on cp2 expires at the given time, the renewal must be refused and change nothing on any host."""
        whole = self.site.on("cp2", "cat", f"{PKI}/ca.crt")
        self._write("cp2", f"{PKI}/ca.crt", self._ca_until(whole, ends))
        try:
            files, processes = self.files(), self.site.cluster.processes()
            run = self.play("-e", "renew_all=true")
            wrong = [] if run.status else ["the renewal was not refused"]
            wrong += ["files changed"] if self.files() != files else []
            wrong += ["processes were restarted"] if self.site.cluster.processes() != processes else []
            said = CA_REFUSAL.search(" ".join(run.text.split()))
            wrong += [] if said else ["the run does not name the CA"]
            return outcome(wrong, said[1] if said else "", is_recoverable=True)
        finally:
            self._write("cp2", f"{PKI}/ca.crt", whole)

    def _write(self, node: str, path: str, text: str) -> None:
        self.site.on(node, "sh", "-c", f"cat > {path} <<'END'\n{text.strip()}\nEND")

    def _ca_key(self) -> ec.EllipticCurvePrivateKey:
        key = serialization.load_pem_private_key(self.site.on("cp2", "cat", f"{PKI}/ca.key").encode(), None)
        if not isinstance(key, ec.EllipticCurvePrivateKey):
            raise TypeError("the lab's CA has an ECDSA key")
        return key

    def _ca_until(self, pem: str, ends: timedelta) -> str:
        """The same CA with a different expiry date."""
        old = x509.load_pem_x509_certificate(pem.encode())
        builder = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), old.serial_number)
        for extension in old.extensions:
            builder = builder.add_extension(extension.value, extension.critical)
        now = datetime.now(timezone.utc)
        made = builder.not_valid_before(now - timedelta(days=60)).not_valid_after(now + ends)
        return made.sign(self._ca_key(), hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()

    def _expire_kubelet(self, node: str) -> None:
        """Give the kubelet an expired client certificate and restart it, as after a reboot; it then fails to start."""
        key = ec.generate_private_key(ec.SECP256R1())
        now = datetime.now(timezone.utc)
        ca = x509.load_pem_x509_certificate(self.site.on("cp2", "cat", f"{PKI}/ca.crt").encode())
        subject = x509.Name([
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, "system:nodes"),
            x509.NameAttribute(NameOID.COMMON_NAME, f"system:node:{node}"),
        ])  # fmt: skip
        made = (
            x509.CertificateBuilder(ca.subject, subject, key.public_key(), x509.random_serial_number())
            .not_valid_before(now - timedelta(days=2))
            .not_valid_after(now - timedelta(days=1))
            .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
            .sign(self._ca_key(), hashes.SHA256())
        )
        private = key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
        )
        pem = made.public_bytes(serialization.Encoding.PEM) + private
        # This path is a link to the newest certificate.
        self._write(node, KUBELET_PEM, pem.decode())
        self.site.on(node, "systemctl", "restart", "--no-block", "kubelet")

    def everything_expired(self) -> str:
        """No control plane has a valid certificate and two kubelets do not start: one command must repair it."""
        self.shorten(timedelta(seconds=LIFE))
        for node in ("cp1", "w1"):
            self._expire_kubelet(node)
        self._wait(
            lambda: not any(map(self.ready, self.planes)), "the API still answers with expired certificates", LIFE + 120
        )
        # Close all existing connections, as a power cut would.
        for name in self.planes:
            self.site.on(name, "sh", "-c", f"kill $(pidof {COMPONENTS}) 2>/dev/null || true")
        time.sleep(10)
        if any(map(self.ready, self.planes)):
            return "the API still answered after a restart with expired certificates"
        began = time.monotonic()
        run = self.play()
        seconds = time.monotonic() - began
        said = (
            "no API server can be used"
            if "No API server can be used" in run.text
            else "the run does not say that the API is down"
        )
        return outcome([self.whole(run)], f"{said}; {seconds:.0f} s for one command")


def _is_renewed(path: str) -> bool:
    """Whether a renewal replaces this file: certificates, keys and kubeconfigs, except CA and kubelet files."""
    name = path.rpartition("/")[2]
    if path.startswith(PKI):
        return not name.startswith(("ca.", "front-proxy-ca.", "sa."))
    return name in ("admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf")


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: RotationCampaign(site).steps(), 21: RenewalCampaign(site).steps()}, only)

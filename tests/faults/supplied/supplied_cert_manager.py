# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cert-manager: Traefik serves certificates from a CA issuer and from an ACME server, and they are renewed.

Needs cert-manager's chart and images/cert-manager.tar, Gateway API's standard-install.yaml, and Debian's pebble.
"""

from __future__ import annotations

import base64
import socket
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from lab import addons
from tests.faults.addons import addons_apps as apps
from tests.faults.addons.addons import STORE
from tests.faults.supplied.acme_server import LIFETIME_SECONDS, AcmeServer
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import Object, api_object
from tests.faults.support.steps import Passed, refused

NAME = "cert-manager"
API = "cert-manager.io/v1"
ACME_HOST, CA_HOST, GATEWAY_HOST = (f"{name}.{addons.DOMAIN}" for name in (STORE, "internal", "gateway"))
# cert-manager refuses a lifetime below one hour, so this renews the certificate early: after 45 seconds.
FROM_CA = {"cert-manager.io/issuer": "ca", "cert-manager.io/duration": "1h", "cert-manager.io/renew-before": "59m15s"}


@dataclass(frozen=True)
class Served:
    """A certificate that a TLS client has verified."""

    serial: str
    expires: int


def application(image: str) -> list[Object]:
    """The manual's application, with a temporary directory instead of its claim."""
    objects = [obj for obj in apps.file_store(image, ACME_HOST) if obj["kind"] != "PersistentVolumeClaim"]
    (deployment,) = (obj for obj in objects if obj["kind"] == "Deployment")
    deployment["spec"]["template"]["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
    return objects


def annotated(obj: Object, annotations: dict[str, str]) -> Object:
    return {**obj, "metadata": {**obj["metadata"], "annotations": annotations}}


def ca_ingress() -> list[Object]:
    """A CA issuer with a self-signed root, and a second Ingress for the application that uses it."""
    root = {"isCA": True, "commonName": "Lab CA", "secretName": "ca", "issuerRef": {"name": "self-signed"}}
    tls = [{"hosts": [CA_HOST], "secretName": "internal-tls"}]
    return [
        api_object(API, "Issuer", "self-signed", STORE, spec={"selfSigned": {}}),
        api_object(API, "Certificate", "ca", STORE, spec=root),
        api_object(API, "Issuer", "ca", STORE, spec={"ca": {"secretName": "ca"}}),
        annotated(apps.ingress("internal", STORE, CA_HOST, STORE, 8080, "Exact", tls=tls), FROM_CA),
    ]


def acme_gateway() -> list[Object]:
    """A Gateway with a certificate from the ACME issuer, and a route to the application."""
    tls = {"certificateRefs": [{"name": "gateway-tls"}]}
    listener = {"name": "https", "protocol": "HTTPS", "port": 443, "hostname": GATEWAY_HOST, "tls": tls}
    route = apps.route(STORE, GATEWAY_HOST)
    route["spec"]["parentRefs"] = [{"name": STORE}]
    spec = {"gatewayClassName": "traefik", "listeners": [listener]}
    gateway = api_object(route["apiVersion"], "Gateway", STORE, STORE, spec=spec)
    return [annotated(gateway, {"cert-manager.io/cluster-issuer": "acme"}), route]


class Certificates:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site = cluster, cluster.site
        self.acme = AcmeServer(self.site.settings, self.site.work)
        self.address = addons.ingress_address(self.site.settings)

    def served(self, host: str, ca: Path) -> Served | None:
        """The host's certificate, or None unless it has this name, is valid now, and leads to this root."""
        context = ssl.create_default_context(cafile=ca)
        try:
            with (
                socket.create_connection((self.address, 443), apps.HTTP_SECONDS) as plain,
                context.wrap_socket(plain, server_hostname=host) as connection,
            ):
                fields = connection.getpeercert() or {}
        except OSError:
            return None
        return Served(str(fields["serialNumber"]), ssl.cert_time_to_seconds(str(fields["notAfter"])))

    def wait_for_certificate(self, host: str, ca: Path, expires_after: int = 0) -> Served:
        seen: list[Served | None] = []

        def is_served() -> bool:
            seen.append(self.served(host, ca))
            return seen[-1] is not None and seen[-1].expires > expires_after

        self.cluster.wait(f"The certificate of {host}", is_served)
        assert seen[-1]
        return seen[-1]

    def ca_root(self) -> Path:
        encoded = partial(self.cluster.field, STORE, "secret/ca", r".data.tls\.crt")
        self.cluster.wait("The CA's certificate", encoded)
        path = self.site.work / "ca-root.crt"
        path.write_bytes(base64.b64decode(encoded()))
        return path

    def deploy(self) -> None:
        self.site.apply(*application(self.cluster.image), *ca_ingress())

    def responds(self, host: str, root: Callable[[], Path], other_root: Callable[[], Path]) -> str:
        """The application must respond to a client that trusts only `root`, and to none that trusts only the other."""
        self.cluster.wait(f"https://{host}", partial(apps.request, self.address, host, "/hostname", ca=root()))
        return f"a client that trusts another CA accepts {host}" if self.served(host, other_root()) else ""

    def install(self) -> str:
        self.acme.up()
        settings = {"acme_email": f"ops@{addons.DOMAIN}", **self.acme.addon_settings()}
        return self.cluster.install(("metallb", "traefik", NAME), {NAME: settings})

    def from_ca(self) -> str:
        self.deploy()
        return self.responds(CA_HOST, self.ca_root, self.acme.root)

    def from_acme(self, host: str = ACME_HOST) -> str:
        self.deploy()
        if problem := self.responds(host, self.acme.root, self.ca_root):
            return problem
        return "" if self.acme.validations(host) else "the ACME server has not requested a challenge"

    def renewed(self) -> str:
        self.deploy()
        roots = {CA_HOST: self.ca_root(), ACME_HOST: self.acme.root()}
        before = {host: self.wait_for_certificate(host, root) for host, root in roots.items()}
        for host, root in roots.items():
            if self.wait_for_certificate(host, root, before[host].expires).serial == before[host].serial:
                return f"the new certificate of {host} has the old serial number"
        if (validations := self.acme.validations(ACME_HOST)) < 2:
            return f"the ACME server has requested {validations} challenges for two certificates"
        return Passed(f"ACME certificates that last {LIFETIME_SECONDS} s")

    def gateway(self) -> str:
        if problem := self.cluster.install(["gateway-api"]):
            return problem
        self.site.apply(*application(self.cluster.image), *acme_gateway())
        return self.from_acme(GATEWAY_HOST)

    def removed(self) -> str:
        if NAME not in self.cluster.records() and (problem := self.install()):
            return problem
        self.deploy()
        if problem := refused(self.cluster.remove(NAME), "its custom resources are in use"):
            return problem
        self.cluster.delete_namespace(STORE)
        if problem := self.cluster.remove(NAME).problem():
            return problem
        self.cluster.drop(NAME)
        self.acme.down()
        kinds = "deployments,clusterissuers,validatingwebhookconfigurations,mutatingwebhookconfigurations"
        left = self.site.kubectl("get", kinds, "-l", f"quorum.kubeadm/addon={NAME}", "--all-namespaces", "-o", "name")
        return f"left: {left.split()}" if left else ""


def steps(cluster: SuppliedCluster) -> Steps:
    group = Certificates(cluster)
    return [
        ("`site` installs cert-manager and Traefik, and registers with a private ACME server", group.install),
        ("an Ingress is served with a certificate from a CA issuer", group.from_ca),
        ("the manual's Ingress is served with an ACME certificate, after an HTTP-01 challenge", group.from_acme),
        ("both certificates are renewed automatically, and Traefik serves the new ones", group.renewed),
        ("`site` adds Gateway API, and a Gateway is served with an ACME certificate", group.gateway),
        ("`site` again with cert-manager: nothing changes", cluster.unchanged),
        ("`remove_addon` refuses while certificates exist, and then removes cert-manager", group.removed),
    ]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A private ACME server: Debian's pebble on a lab node, with DNS that resolves every name to the ingress address.

It validates HTTP-01 challenges, requires an external account binding, and creates a new CA whenever it starts.
"""

from __future__ import annotations

import json
import re
import secrets
import shlex
import shutil
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import addons
from lab.errors import LabError
from lab.podman import inside
from lab.settings import Settings
from lab.shell import run, wait_for
from tests.faults.addons import addons_apps as apps

NODE = "lb1"
FOLDER = "/var/lib/pebble"
ACME, DNS = "pebble", "pebble-challtestsrv"
ACME_PORT, ROOTS_PORT, DNS_PORT = 14000, 15000, 8053
KEY_ID = "lab"
# cert-manager renews a certificate after two thirds of its lifetime.
LIFETIME_SECONDS = 150
START_SECONDS = 60.0


@dataclass(frozen=True)
class AcmeServer:
    """work: a directory on the host, for copies of the server's files. ingress: its address, unless MetalLB has it."""

    lab: Settings
    work: Path
    ingress: str = ""

    @property
    def address(self) -> str:
        return self.lab.node(NODE).address

    def up(self) -> None:
        """Start the server, unless it is running."""
        if inside(self.lab, NODE, f"systemctl is-active {ACME} {DNS}", check=False).split() == ["active"] * 2:
            return
        self.down()
        run(["podman", "cp", self._files(), f"{self.lab.container(NODE)}:{FOLDER}"])
        dns = f"{self.address}:{DNS_PORT}"
        ingress = self.ingress or addons.ingress_address(self.lab)
        answers = (f"-defaultIPv4={ingress}", "-defaultIPv6=", f"-dns01={dns}")
        self._start(DNS, *answers, "-http01=", "-https01=", "-tlsalpn01=", "-management=127.0.0.1:8055")
        self._start(ACME, "-config=config.json", f"-dnsserver={dns}")
        wait_for("The ACME server", lambda: bool(self._root()), START_SECONDS, 1.0)

    def down(self) -> None:
        inside(self.lab, NODE, f"systemctl stop {ACME} {DNS}; rm -rf {FOLDER}")

    def addon_settings(self) -> dict[str, Any]:
        """The settings with which cert-manager uses this server."""
        return {
            "acme_server": f"https://{self.address}:{ACME_PORT}/dir",
            "acme_ca": self._read("tls.crt"),
            "acme_eab_key_id": KEY_ID,
            "acme_eab_key": json.loads(self._read("config.json"))["pebble"]["externalAccountMACKeys"][KEY_ID],
            "acme_nameservers": [f"{self.address}:{DNS_PORT}"],
        }

    def root(self) -> Path:
        """Save the root of the certificates that the server issues, and return its path."""
        if not (root := self._root()):
            raise LabError(f"The ACME server on {NODE} does not respond.", "Run the group's first step again")
        path = self.work / "acme-root.crt"
        path.write_bytes(root)
        return path

    def validations(self, host: str) -> int:
        """The number of challenges that the server has requested from this host. It requests each one three times."""
        log = inside(self.lab, NODE, f"journalctl --unit {ACME} --output cat")
        return len(set(re.findall(rf"Attempting to validate w/ HTTP: http://{re.escape(host)}:80/(\S+)", log)))

    def _read(self, name: str) -> str:
        return inside(self.lab, NODE, f"cat {FOLDER}/{name}")

    def _root(self) -> bytes | None:
        ca = self.work / "acme-endpoint.crt"
        ca.write_text(self._read("tls.crt"), encoding="utf-8")
        return apps.request(self.address, self.address, "/roots/0", port=ROOTS_PORT, ca=ca)

    def _files(self) -> Path:
        folder = self.work / ACME
        folder.mkdir(mode=0o700, exist_ok=True)
        for name in (ACME, DNS):
            if not (binary := shutil.which(name)):
                raise LabError(f"{name} is not installed.", "apt-get install pebble")
            shutil.copy(binary, folder)
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "tls.key")
        names = ("-subj", f"/CN={ACME}", "-addext", f"subjectAltName=IP:{self.address}")
        run(["openssl", "req", "-x509", *key, *names, "-out", "tls.crt"], cwd=folder)
        config = {
            "listenAddress": f"{self.address}:{ACME_PORT}",
            "managementListenAddress": f"{self.address}:{ROOTS_PORT}",
            "certificate": "tls.crt",
            "privateKey": "tls.key",
            "httpPort": 80,
            "certificateValidityPeriod": LIFETIME_SECONDS,
            "externalAccountBindingRequired": True,
            "externalAccountMACKeys": {KEY_ID: secrets.token_urlsafe(48)},
        }
        (folder / "config.json").write_text(json.dumps({"pebble": config}), encoding="utf-8")
        return folder

    def _start(self, name: str, *arguments: str) -> None:
        # Validate each order at once, and never reuse an earlier validation.
        environment = ("--setenv=PEBBLE_VA_NOSLEEP=1", "--setenv=PEBBLE_AUTHZREUSE=0")
        unit = ("systemd-run", "--collect", f"--unit={name}", f"--working-directory={FOLDER}", *environment)
        inside(self.lab, NODE, shlex.join([*unit, f"{FOLDER}/{name}", *arguments]))

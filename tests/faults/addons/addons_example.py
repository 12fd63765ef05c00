# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""inventories/example-production, edited for the lab as docs/applications.md describes, with a bundle file."""

from __future__ import annotations

import json
import re
import secrets
import shutil
import tarfile
from collections.abc import Collection
from pathlib import Path
from typing import Any

import yaml

from lab import addons, inventory, s3
from lab.bundle import MANIFEST
from lab.settings import CHECKOUT
from lab.shell import run
from tests.e2e.support import PLAYBOOK, Site
from tests.lanes import KUBE_VERSION

EXAMPLE = CHECKOUT / "inventories" / "example-production"
ADDONS_FILE = EXAMPLE / "group_vars" / "all" / "addons.yml"
# The campaigns metrics-server and supplied run these. One takes long to build, and the others need images.
LEFT_OUT = ("metrics-server", "cert-manager", "rook-ceph")
WILDCARD = {
    "tls_cert": "{{ lookup('ansible.builtin.file', inventory_dir ~ '/.files/apps.crt') }}",
    "tls_key": "{{ vault_ingress_tls_key }}",
}
VELERO_BUCKET, ETCD_BUCKET = "prod-velero", "prod-etcd"
HOST_LINE = re.compile(r"^ +(\w+): \{ansible_host: .*\n", re.MULTILINE)
# Nothing listens on the discard port, so alerts stay on the monitor.
WEBHOOK = "http://127.0.0.1:9/"


def entries() -> list[dict[str, Any]]:
    """The example's add-ons without LEFT_OUT. A wildcard certificate replaces cert-manager, and local-path Rook."""
    listed = yaml.safe_load(ADDONS_FILE.read_text(encoding="utf-8"))["kube_addons"]
    mappings: list[dict[str, Any]] = [{"name": entry} if isinstance(entry, str) else entry for entry in listed]
    by_name = {entry["name"]: entry for entry in mappings if entry["name"] not in LEFT_OUT}
    by_name["traefik"]["settings"] |= WILDCARD
    return [{"name": "local-path"}, *by_name.values()]


def edited(path: Path) -> str:
    """A file of the example, with the add-ons that this campaign runs."""
    return yaml.safe_dump({"kube_addons": entries()}) if path == ADDONS_FILE else path.read_text(encoding="utf-8")


def names() -> list[str]:
    return [entry["name"] for entry in entries()]


def pack(bundle: Path, folder: Path) -> str:
    """Write one of the lab's bundles to a file in this folder, as the `bundle` playbook does."""
    target = folder / f"{bundle.name}.tar"
    members = [path for path in sorted(bundle.rglob("*")) if path.is_file() and path.name != MANIFEST]
    with tarfile.open(target, "w", dereference=True) as archive:
        for path in (bundle / MANIFEST, *members):
            archive.add(path, str(path.relative_to(bundle)))
    return str(target)


def bundle_variables(site: Site) -> dict[str, Any]:
    """Pack the lab's bundle into one file. The controller has no other source for the manifests and charts."""
    listed = addons.prepare(site.settings, names(), [KUBE_VERSION], site.work)
    given = json.loads(listed.read_text(encoding="utf-8"))["all"]["vars"]
    name = Path(given["kube_bundle_dir"].replace("{{ kube_version }}", KUBE_VERSION)).name
    return {
        "kube_bundle_file": pack(site.settings.cache / "bundles" / name, site.work),
        "kube_bundle_dir": "/srv/delivered",
        "kube_source_checksums": given.get("kube_source_checksums", {}),
    }


def write(site: Site, machines: Collection[str], folder: Path) -> tuple[str, ...]:
    """Write the inventory into a new directory. Returns the arguments that ansible-playbook needs for its vault."""
    settings = site.settings
    connection = yaml.safe_load(inventory.write(settings, site.work / "lab").read_text(encoding="utf-8"))["all"]["vars"]
    store = s3.up(settings, (VELERO_BUCKET, ETCD_BUCKET))
    shutil.copytree(EXAMPLE, folder)
    for path in EXAMPLE.rglob("*.yml"):
        text = HOST_LINE.sub(lambda line: line[0] if line[1] in machines else "", edited(path))
        text = text.replace("192.0.2.", f"{settings.subnet}.").replace("https://s3.example.com", store.url)
        (folder / path.relative_to(EXAMPLE)).write_text(text, encoding="utf-8")

    files, certificate = folder / ".files", addons.certificate(settings.cache)
    files.mkdir()
    shutil.copy(certificate, files / "apps.crt")
    key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-keyout", site.work / "backup.key")
    run(["openssl", "req", "-x509", *key, "-days", "3650", "-subj", "/CN=backup", "-out", files / "backup.crt"])

    variables = folder / "group_vars" / "all"
    shutil.copy(inventory.GROUP_VARS / "all.yml", variables / "containers.yml")
    lab = {"ansible_ssh_private_key_file": connection["ansible_ssh_private_key_file"], **bundle_variables(site)}
    # The add-ons that limit the example's version are left out, and the lab has built this one.
    lab["kube_version"] = KUBE_VERSION
    (variables / "lab.yml").write_text(yaml.safe_dump(lab), encoding="utf-8")

    vault = {
        "vault_ingress_tls_key": certificate.with_suffix(".key").read_text(encoding="utf-8"),
        "vault_velero_repository_password": secrets.token_urlsafe(),
        **{f"vault_{user}_access_key": store.access_key for user in ("velero", "etcd")},
        **{f"vault_{user}_secret_key": store.secret_key for user in ("velero", "etcd")},
        **{f"vault_{severity}_webhook": WEBHOOK for severity in ("page", "ticket")},
    }
    password = site.work / "vault-password"
    password.touch(mode=0o600)
    password.write_text(secrets.token_urlsafe(), encoding="utf-8")
    arguments = ("--vault-password-file", str(password))
    encrypt = [str(PLAYBOOK.with_name("ansible-vault")), "encrypt", *arguments, f"--output={variables / 'vault.yml'}"]
    run(encrypt, stdin=yaml.safe_dump(vault).encode())
    return arguments

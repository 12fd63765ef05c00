# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new cluster under a company's intermediate CAs, whose keys are in Vault-encrypted variables.

With --keep, it can resume at any step:

    python3 -m tests.faults rotation --keep --points 103-105

Other campaigns can use `company_of`, `supply` and `status_for`.
"""

from __future__ import annotations

import http.client
import json
import os
import secrets
import ssl
import subprocess
import textwrap
from collections.abc import Collection, Iterator, Mapping
from functools import partial
from pathlib import Path
from unittest import mock

from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.memory_file import private_path
from lab.podman import exec_argv
from lab.shell import run as run_command
from tests.company_ca import Company, Issued, administrator, issued
from tests.e2e.support import LOGS, PRIVATE, Site
from tests.faults.operations import operations
from tests.faults.security import secret_scan
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Passed, problem_of, refused

MACHINES = ("lb1", "cp2", "w1")
PKI = "/etc/kubernetes/pki"
CA_FILES = ("ca", "front-proxy-ca", "etcd/ca")
PASSWORD_VARIABLE = "ANSIBLE_VAULT_PASSWORD_FILE"
HAPROXY_STATUS = """
import csv, socket
client = socket.socket(socket.AF_UNIX)
client.connect("/run/haproxy/admin.sock")
client.sendall(b"show stat\\n")
rows = csv.DictReader(client.makefile())
print(*(row["status"] for row in rows if (row["# pxname"], row["svname"]) == ("kube_api", "cp2")))
"""
SETUP = "One load balancer, one control plane and one worker. The CAs are two levels below the root."


def vault(site: Site) -> VaultLib:
    """Every later playbook run of this process gets the password."""
    path = site.cluster.work / "vault-password"
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(mode=0o600)
        path.write_text(secrets.token_urlsafe(), encoding="utf-8")
    os.environ[PASSWORD_VARIABLE] = str(path)
    return VaultLib([("default", VaultSecret(path.read_bytes()))])


def company_of(site: Site) -> Company:
    """The lab's company PKI. It is stored encrypted, so that a resumed campaign has the same one."""
    path, company = site.cluster.work / "company.vault", Company()
    if path.exists():
        for name, pair in json.loads(vault(site).decrypt(path.read_bytes())).items():
            setattr(company, name, Issued.from_pem(*pair))
    else:
        path.write_bytes(
            vault(site).encrypt(json.dumps({name: (ca.cert, ca.key) for name, ca in vars(company).items()}))
        )
    return company


def supply(site: Site, variables: Mapping[str, str]) -> None:
    """Put these PEM variables, such as `company_of(site).variables()`, into the inventory. Keys are encrypted."""
    lines = ["all:", "  vars:"]
    for name, text in variables.items():
        tag, value = ("!vault ", vault(site).encrypt(text).decode()) if name.endswith("_key") else ("", text)
        lines += [f"    {name}: {tag}|", textwrap.indent(value.strip(), " " * 6)]
    (site.inventory / "settings_own_ca.yml").write_text("\n".join([*lines, ""]), encoding="utf-8")


def status_for(site: Site, trusted: str, client: Issued, *issuers: Issued) -> int:
    """The status of a request for Secrets at the VIP, or 0 if OpenSSL cannot verify the API with `trusted`."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_verify_locations(cadata=trusted)
    with private_path(client.cert + "".join(one.cert for one in issuers) + client.key) as path:
        context.load_cert_chain(path)
    connection = http.client.HTTPSConnection(str(site.settings.vip), 6443, timeout=30, context=context)
    try:
        connection.request("GET", "/api/v1/namespaces/default/secrets")
        return connection.getresponse().status
    except ssl.SSLCertVerificationError:
        return 0
    finally:
        connection.close()


def on_control_plane(site: Site, argv: list[str], stdin: str) -> str:
    command = exec_argv(site.settings, site.admin, argv)
    command.insert(2, "--interactive")
    return run_command(command, stdin=stdin.encode(), timeout=600).stdout


def key_lines(company: Company) -> list[str]:
    """A secret line of each CA key, as supplied and as installed."""
    cas = (company.cluster, company.front_proxy, company.etcd)
    return sorted(secret_scan.key_lines("".join(ca.key + ca.traditional_key for ca in cas)))


def files_with_keys(site: Site, company: Company) -> dict[str, bool]:
    """The control plane's files, journal and processes that have a CA key, and whether only root can read each."""
    script = Path(secret_scan.__file__).read_text(encoding="utf-8")
    script = script.replace('globals().get("KNOWN") or []', json.dumps(key_lines(company)))
    return dict(json.loads(on_control_plane(site, ["python3", "-"], script)))


def refuse_unsuitable(site: Site, company: Company) -> str:
    operations.blank(site, site.version)
    ageing = issued("Ageing", company.root, days=(-1, 200))
    supply(site, {"etcd_ca_cert": ageing.cert, "etcd_ca_key": ageing.key})
    on_control_plane(site, ["sh", "-c", f"mkdir -p {PKI} && cat >{PKI}/ca.crt"], company.cluster.cert)
    problem = refused(site.play("site"), "in less than a year", "has an intermediate CA", "kube_ca_chain")
    site.on(site.admin, "rm", f"{PKI}/ca.crt")
    return problem


def install(site: Site, company: Company) -> str:
    supply(site, company.variables())
    kept = site.cluster.work / "ansible"
    kept.mkdir(exist_ok=True)
    logging = {
        "ANSIBLE_LOG_PATH": str(kept / "log"),
        "ANSIBLE_CACHE_PLUGIN": "jsonfile",
        "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(kept),
    }
    with mock.patch.dict(os.environ, logging):
        run = site.play("site", "-vvvv", "--diff")
    return problem_of(run) or ("the output has a private key" if PRIVATE.search(run.text) else "")


def search_keys(site: Site, company: Company) -> str:
    places = [str(path) for path in (Path.home() / ".ansible", site.work, site.cluster.work, LOGS) if path.exists()]
    argv, lines = ["grep", "-rlsaF", "-D", "skip", "-f", "-", *places], "\n".join(key_lines(company))
    leaks = subprocess.run(argv, input=lines, capture_output=True, text=True, check=False).stdout.split()
    found = files_with_keys(site, company)
    if found != {f"{PKI}/{name}.key": True for name in CA_FILES}:
        return f"the control plane has the keys in {found}"
    return f"the controller has a key in {', '.join(leaks)}" if leaks else ""


def trust_twins(site: Site, company: Company) -> str:
    state = site.on("lb1", "python3", "-c", HAPROXY_STATUS)
    if state != "UP":
        return f"HAProxy reports the API server as {state}"
    for name in CA_FILES:
        site.on(site.admin, "openssl", "verify", "-x509_strict", "-CAfile", f"{PKI}/{name}.crt", f"{PKI}/{name}.crt")
    for_pods = site.kubectl("get", "configmap", "kube-root-ca.crt", "-o", r"jsonpath={.data.ca\.crt}")
    status = status_for(site, for_pods, administrator(company.cluster))
    return "" if (status, for_pods.count("BEGIN")) == (200, 1) else f"status {status} with the pods' CA"


def reject_relatives(site: Site, company: Company) -> str:
    trusted = site.on(site.admin, "cat", f"{PKI}/ca.crt")
    issuers = {"sibling": company.sibling, "parent": company.department, "root": company.root, "etcd": company.etcd}
    found = {
        name: status_for(site, trusted, administrator(ca), ca, company.department, company.root)
        for name, ca in issuers.items()
    }
    text = ", ".join(f"{name} {status}" for name, status in found.items())
    return Passed(text) if set(found.values()) == {401} else text


def change_nothing(site: Site) -> str:
    problem = problem_of(site.play("site"), unchanged=True)
    with mock.patch.dict(os.environ):
        del os.environ[PASSWORD_VARIABLE]
        return problem or site.play("certificates").problem()


def refuse_another(site: Site, company: Company) -> str:
    supply(site, {"kube_ca_cert": company.sibling.cert, "kube_ca_key": company.sibling.key})
    try:
        return refused(site.play("site"), "another public key", "quorum.kubeadm.rotate_ca")
    finally:
        supply(site, company.variables())


def trust_root(site: Site, company: Company) -> str:
    status = status_for(site, company.root.cert, administrator(company.cluster))
    return "" if status == 200 else f"status {status}" if status else "the client cannot verify the API"


def reset(site: Site, company: Company) -> str:
    run = site.play("reset", "-e", "nodes=all", "-e", "confirm=kubernetes")
    if problem := run.problem():
        return problem
    left = [*files_with_keys(site, company), *site.on(site.admin, "find", "/etc", "-name", "ca-chain.crt").split()]
    return f"left: {', '.join(left)}" if left else ""


def groups(site: Site, company: Company) -> dict[int, Steps]:
    return {
        1: [
            (
                "`site` refuses an ageing CA, and an intermediate placed by hand",
                partial(refuse_unsuitable, site, company),
            ),
            ("`site -vvvv --diff` installs the cluster under three intermediates", partial(install, site, company)),
            (
                "the keys are in no log or controller file, only in their `.key` files",
                partial(search_keys, site, company),
            ),
            ("HAProxy and a strict OpenSSL client verify the API with `ca.crt`", partial(trust_twins, site, company)),
            ("`system:masters` certificates of related CAs are rejected", partial(reject_relatives, site, company)),
            ("`site` changes nothing, and `certificates` needs no Vault password", partial(change_nothing, site)),
            ("`site` refuses another CA and names `rotate_ca`", partial(refuse_another, site, company)),
            ("a client that trusts only the root verifies the API", partial(trust_root, site, company)),
            ("`reset` removes the keys and the chain", partial(reset, site, company)),
        ]
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.minutes = operations.MINUTES
    return numbered_steps.run(site, groups(site, company_of(site)), only)

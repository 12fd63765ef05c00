# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of directories with real certificates, on which rotate_ca's plan and host steps run without Ansible."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from ansible_collections.quorum.kubeadm.plugins.action.ca_rotation_host import issued_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak, slots
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.facts import RotationRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.plan import (
    plan_rotation,
    plan_shut_out,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import SERVICE_ACCOUNT, parse_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.steps import FILE_FLAGS, RotationHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import COMPONENTS, SAVED_MANIFESTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import keyring
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.host_results import read_facts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.security.ca_rotation_keys import keys_of
from tests.unit.doubles.api import FakeApi

STACKED = {
    "cp1": ["control_plane", "etcd"],
    "cp2": ["control_plane", "etcd", "load_balancer"],
    "w1": ["worker"],
    "lb1": ["load_balancer", "monitor"],
}
EXTERNAL = {"cp1": ["control_plane"], "etcd1": ["etcd"], "etcd2": ["etcd"], "w1": ["worker"]}
SERVERS = ("apiserver.crt", "server.crt", "peer.crt", "kubelet-server-current.pem")


def _key_pem(key):
    form = serialization.PrivateFormat.TraditionalOpenSSL
    return key.private_bytes(issue.PEM, form, serialization.NoEncryption()).decode()


def certificate(name, ca=None, *, days=365, group="", server=False, path_length=None):
    """A CA like kubeadm's, or a leaf of one."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group)] if group else []
    subject = x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, name)])
    signer = serialization.load_pem_private_key(ca.key.encode(), None) if ca else key
    builder = (
        x509.CertificateBuilder().subject_name(subject).issuer_name(issue.load(ca.cert).subject if ca else subject)
    )
    builder = builder.public_key(key.public_key()).serial_number(x509.random_serial_number())
    builder = builder.not_valid_before(now - timedelta(days=400)).not_valid_after(now + timedelta(days=days))
    extensions: list[Any] = [x509.BasicConstraints(ca is None, path_length)]
    if ca:
        usages = [ExtendedKeyUsageOID.CLIENT_AUTH, *[ExtendedKeyUsageOID.SERVER_AUTH] * server]
        extensions += [x509.ExtendedKeyUsage(usages), x509.SubjectAlternativeName([x509.DNSName("localhost")])]
        extensions += [x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key())]
    else:
        extensions += [issue.CA_USAGE, x509.SubjectKeyIdentifier.from_public_key(key.public_key())]
    for extension in extensions:
        builder = builder.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints))
    return issue.KeyPair(builder.sign(signer, hashes.SHA256()).public_bytes(issue.PEM).decode(), _key_pem(key))


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def kubeconfig(ca, pair=None):
    user = (
        f"client-certificate-data: {encoded(pair.cert)}\n    client-key-data: {encoded(pair.key)}" if pair else "x: y"
    )
    return f"clusters:\n- cluster:\n    certificate-authority-data: {encoded(ca)}\nusers:\n- user:\n    {user}\n"


def token(key_id, **claims):
    parts = (json.dumps(one).encode() for one in ({"kid": key_id}, claims))
    return ".".join(base64.urlsafe_b64encode(one).decode().rstrip("=") for one in parts) + ".signature"


class Machine(Host):
    """A host whose static pods and services only note that they have started."""

    def __init__(self, root, roles):
        super().__init__(str(root))
        self.roles, self.started, self.failing = roles, [], set()
        names = [name for name in COMPONENTS if "control_plane" in roles and (name != "etcd" or "etcd" in roles)]
        flags = {
            name: [f"- --{key}={paths[0]}\n" for (one, key), paths in FILE_FLAGS.items() if one == name]
            for name in names
        }
        self.running, self.saved = {name: "command:\n" + "".join(flags[name]) for name in names}, {}
        self.steps = RotationHost(self, self, roles, 0)

    def put(self, path, text, mode=0o644):
        file = Path(self.real(path))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def run(self, argv, timeout=60.0):
        if argv[0] != "systemctl" or len(argv) < 3 or argv[1] == "is-active":
            return Result(0, "", "")
        self.started.append(argv[2])
        fails, self.failing = argv[2] in self.failing, self.failing - {argv[2]}
        return Result(int(fails), "", "it failed" if fails else "")

    def manifests(self):
        return dict(self.running)

    def saved_manifests(self):
        return dict(self.saved)

    def save_manifest(self, component):
        self.saved.setdefault(component, self.running.pop(component))

    def remove(self, component):
        self.running.pop(component, None)
        self.failing.discard(component)

    def write_manifest(self, component, text):
        self.running[component] = text
        self.started.append(component)

    def delete_saved(self):
        self.saved.clear()
        for file in Path(self.real(SAVED_MANIFESTS)).glob("*"):
            file.unlink()

    def is_running(self, component):
        return False

    def health_problem(self, component, manifest):
        return "it is not running" if component in self.failing else ""

    def differences(self, component, manifest):
        return []

    def reset_backoff(self, components):
        pass

    def recent_log(self, component):
        return ""


@dataclass
class World:
    folder: Path
    roles: dict[str, Any] = field(default_factory=lambda: STACKED)
    ca_days: int = 3000
    leaf_days: int = 365
    cluster: dict[str, Any] = field(default_factory=dict)
    variables: dict[str, Any] = field(default_factory=dict)
    # By host, values that replace those that were read.
    overrides: dict[str, Any] = field(default_factory=dict)

    def __post_init__(self):
        self.cas = {name: certificate(name, days=self.ca_days) for name in ("ca", "front-proxy", "etcd")}
        self.cas[SERVICE_ACCOUNT] = issue.new_signing_key(self.cas["ca"].key)
        self.machines = {name: Machine(self.folder / name, roles) for name, roles in self.roles.items()}
        admins = {"metadata": {"resourceVersion": "1"}, "subjects": [{"kind": "Group", "name": leak.ADMINS}]}
        self.api = FakeApi({leak.BINDING: admins})
        for name, machine in self.machines.items():
            vars(machine.steps)["api"] = lambda **_options: self.api
            for slot in slots.slots_of(machine.roles):
                self._fill(name, machine, slot)

    def with_local_proxies(self):
        for machine in self.machines.values():
            if {"control_plane", "worker"} & set(machine.roles):
                machine.put("/etc/haproxy/haproxy.cfg", "global\n\nfrontend kube_api_local\n")
                machine.put("/etc/haproxy/kube-ca.crt", self.cas["ca"].cert)
                machine.steps.files = type(machine.steps.files)(machine, machine.roles)
        return self

    def _fill(self, name, machine, slot):
        ca = self.cas[slot.subject]
        if slot.form == slots.BUNDLE:
            machine.put(slot.path, ca.cert)
            return machine.put(slot.key, ca.key, 0o600) if slot.key else None
        if slot.form == slots.PLAIN:
            return None
        server = slot.path.endswith(SERVERS)
        pair = certificate(name, ca, days=self.leaf_days, group="kubeadm:cluster-admins", server=server)
        if slot.form == slots.KUBECONFIG:
            return machine.put(slot.path, kubeconfig(ca.cert, None if slot.path == slots.KUBELET_CONF else pair), 0o600)
        machine.put(slot.path, pair.cert)
        return machine.put(slot.key, pair.cert * (slot.key == slot.path) + pair.key, 0o640)

    def hostvars(self):
        found = {}
        for name, machine in self.machines.items():
            files = machine.steps.files
            state = machine.steps.read(with_cluster=False) | {"cluster": self.cluster} | self.overrides.get(name, {})
            secrets = {"current": files.current_keys(), "stored": files.stored_keys()}
            result = state if "msg" in state else {"rotation": state}
            found[name] = {"__rotation_host": result, "__rotation_host_keys": {"rotation": secrets}, **self.variables}
        return found

    def facts(self):
        return read_facts(self.roles, self.hostvars(), datetime.now(UTC))

    def plan(self, **request):
        return plan_rotation(self.facts(), RotationRequest(**request))

    def shut_out(self, **request):
        plan = plan_shut_out(self.facts(), RotationRequest(**request), keyring.new_admin_group())
        machines = [self.machines[member["name"]] for member in plan.members()]
        for machine in machines:
            options = {"step": "admit", "roles": machine.roles, "group": plan.values["group"]}
            keys = {"rotation": {"current": machine.steps.files.current_keys()}}
            changes = issued_for(options, keys, machine.steps.files.read())["changes"]
            machine.steps.switch_admin(plan.values["group"], changes)
        if machines:
            leak.shut_out(self.api)
        return plan

    def admins(self):
        """The groups that have cluster-admin."""
        return [subject["name"] for subject in self.api.objects[leak.BINDING]["subjects"]]

    def run(self, after_step=lambda: None, **request):
        """Do what the playbook does with the plan, except for the probes and most of the API."""
        self.shut_out(**request)
        plan = self.plan(**request)
        assert not plan.is_refused, plan.findings

        def hosts(group):
            return [self.machines[one["name"]] for one in plan.members() if f"kube_rotate_{group}" in one["groups"]]

        if plan.values["holders"]:
            self.keyring = keys_of({"roles": self.roles, "plan": plan.values}, self.hostvars())
        for machine in hosts("prepare"):
            given = self.issued(machine, "prepare")
            machine.steps.files.prepare(parse_record(given["record"]), given["keys"])
        self._run_stages(plan.values["stages"], hosts, after_step)
        for machine in hosts("leak"):
            machine.steps.switch_admin(leak.ADMINS, self.issued(machine, "readmit")["changes"])
        finished = hosts("finish")
        for step in [*(one.steps.finish for one in finished), *(one.steps.files.forget for one in finished)]:
            step()
        return plan

    def _run_stages(self, stages, hosts, after_step):
        def apply(machine, stage, part):
            machine.steps.apply(stage, part, self.issued(machine, "apply", stage, part)["changes"], api_down=True)

        for machine in hosts("revive"):
            apply(machine, next(iter(stages.values())), slots.KUBELET)
        for name, stage in stages.items():
            plays = {"load_balancer": "load_balancer", "local_proxy": "load_balancer"} | {
                one: one for one in slots.PARTS
            }
            for part, machine in ((plays[group], one) for group in plays for one in hosts(f"{name}_{group}")):
                apply(machine, stage, part)
                after_step()
            for machine in hosts(f"{name}_all"):
                self.issued(machine, "prove", stage)
                machine.steps.note_proof(stage)

    def issued(self, machine, step, stage=None, part=None):
        options = {"step": step, "roles": machine.roles, "stage": stage, "part": part}
        return issued_for(options, self.keyring, machine.steps.files.read())

    def contents(self, name):
        """Every slot of every host that has a `trust` or a `cert`."""
        return [
            (machine, slot, content[name])
            for machine in self.machines.values()
            for files in [machine.steps.files.read()]
            for slot in slots.slots_of(machine.roles)
            if slot.form != slots.PLAIN and name in (content := files.get(slot.path, {}))
        ]

    def bundles(self, subject):
        return {tuple(pem.blocks(text)) for _machine, slot, text in self.contents("trust") if slot.subject == subject}

    def assert_works(self):
        """Every certificate has its key and is trusted everywhere, and every signer matches its first CA."""
        trusted = {subject: self.bundles(subject) for subject in self.cas}
        for machine, slot, text in self.contents("cert"):
            key = machine.read_text(slot.key)
            key = kubeconfig_text.only_field(key, "key", "") if slot.form == slots.KUBECONFIG else pem.private_key(key)
            assert issue.is_pair(issue.KeyPair(text, key)), (machine.root, slot.path)
            for bundle in trusted[slot.subject]:
                assert any(issue.is_issued_by(text, ca) for ca in bundle), (machine.root, slot.path)
        for machine, slot, text in self.contents("trust"):
            if slot.form == slots.BUNDLE and slot.key:
                key = machine.read_text(slot.key)
                assert issue.is_pair(issue.KeyPair(pem.blocks(text)[0], key)), (machine.root, slot.path)
                for bundle in trusted[slot.subject]:
                    assert any(issue.is_pair(issue.KeyPair(ca, key)) for ca in bundle), (machine.root, slot.path)

    def texts(self):
        return {str(path): path.read_text() for path in self.folder.rglob("*") if path.is_file()}

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a CA rotation on one host, as the ca_rotation_info and ca_rotation_host modules run them."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping, Sequence
from functools import cached_property, partial
from typing import Any

from ..certificates.inventory import CONTROLLER_MANAGER, FORMER_CAS, ROTATION_RECORD
from ..common import pem
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.polling import wait
from ..common.urls import https_url
from ..common.x509 import expiry_of, is_issued_by
from ..errors import ApiError, CommandError, KubeadmError, RefusedError
from ..host.host import Host
from ..host.kubernetes import read_marker
from ..host.manifest_flags import flag
from ..host.stopped_pods import is_fenced
from ..kube.client import KubeApi, open_api
from ..kube.kubeconfig import load
from ..kubeadm.kubelet_lease import lease_problem
from ..kubeadm.static_pods import API, ETCD, StaticPodIo
from . import cluster, leak, pods, probes, usage
from .files import CertificateFiles, Contents
from .record import (
    CLUSTER_CA,
    DROP,
    EXTEND,
    FINISH,
    FRONT_PROXY,
    NEW,
    OLD,
    PROOF,
    RUN_AGAIN,
    SERVICE_ACCOUNT,
    SIGN,
    TRUSTED,
    UNSIGN,
    HostRecord,
)
from .restart import SIGNING_FLAG, PartRunner
from .slots import ADMIN_CONF, API_CERTIFICATE, AUTHORITIES, KUBELET, SIGNER, key_file
from .tokens import key_id

# client-go reads a pod's token again once a minute.
TOKEN_RELOAD_SECONDS = 70
# The flags that must name kubeadm's files, because no others are replaced.
FILE_FLAGS = {
    (API, "client-ca-file"): (AUTHORITIES[CLUSTER_CA],),
    (API, "requestheader-client-ca-file"): (AUTHORITIES[FRONT_PROXY],),
    (API, "service-account-key-file"): (AUTHORITIES[SERVICE_ACCOUNT],),
    (API, "service-account-signing-key-file"): (key_file(AUTHORITIES[SERVICE_ACCOUNT]),),
    (CONTROLLER_MANAGER, "root-ca-file"): (AUTHORITIES[CLUSTER_CA],),
    (CONTROLLER_MANAGER, SIGNING_FLAG): (AUTHORITIES[CLUSTER_CA], SIGNER),
}


class RotationHost:
    def __init__(self, host: Host, static_pods: StaticPodIo, roles: Sequence[str], timeout: float) -> None:
        self.host, self.pods, self.timeout = host, static_pods, timeout
        self.files, self._roles = CertificateFiles(host, roles), roles

    @cached_property
    def _manifests(self) -> dict[str, str]:
        return {**self.pods.saved_manifests(), **self.pods.manifests()}

    def api(self, *, local_only: bool = False, timeout: float = 30) -> KubeApi:
        """This host's API server comes first, because it works without the load balancers."""
        manifest, path = self._manifests.get(API, ""), self.host.real(ADMIN_CONF)
        local = https_url(flag(manifest, "advertise-address"), int(flag(manifest, "secure-port") or 6443))
        endpoints = [local] if local_only else [local, load(path).server]
        return open_api({"kubeconfig": path, "endpoints": endpoints, "timeout": timeout}, dry_run=False)

    @property
    def _audit_log(self) -> str:
        path = flag(self._manifests.get(API, ""), "audit-log-path")
        return "" if path == "-" else path

    def read(self, *, with_cluster: bool, watch_seconds: float = 0) -> dict[str, Any]:
        """The fields of RotationMachine, and of ClusterObjects under `cluster`."""
        record, audit_log = self.files.record(), self._audit_log
        # Until the signing stage was proven, the cluster's own components still used old certificates.
        proven = record.done.get(PROOF) if record and record.stage == SIGN else None
        since = max(proven, time.time() - watch_seconds) if proven else 0
        facts: dict[str, Any] = {
            "record": record.as_text() if record else "",
            "files": self.files.read(),
            "missing_keys": self.files.missing_keys(),
            "stored_keys": sorted(self.files.stored_keys()),
            "custom_flags": self._custom_flags(),
            "marker": (read_marker(self.host) or {}).get("action", ""),
            "stopped": bool(self.pods.saved_manifests()),
            "is_fenced": is_fenced(self.host),
            "haproxy_stopped": LOAD_BALANCER in self._roles and self._is_stopped("haproxy.service"),
            "pod_tokens": usage.pod_tokens(self.host),
            "leak_group": self.files.leak_group(),
            "has_audit_log": bool(audit_log),
            "clients": usage.audited_clients(self.host, audit_log, since) if since and audit_log else [],
        }
        if with_cluster:
            try:
                facts["cluster"] = cluster.read_cluster(self.api(timeout=10))
            except KubeadmError as exc:
                facts["cluster"] = {"problem": f"{exc.what}: {exc.found}"}
        return facts

    def _is_stopped(self, unit: str) -> bool:
        return self.host.run(["systemctl", "is-active", unit]).out.strip() in ("inactive", "failed")

    def _custom_flags(self) -> list[str]:
        def real(path: str) -> str:
            return os.path.realpath(self.host.real(path))

        values = {(name, key): flag(self._manifests[name], key) for name, key in FILE_FLAGS if name in self._manifests}
        return [
            f"{name} --{key}={value}"
            for (name, key), value in values.items()
            if real(value) not in map(real, FILE_FLAGS[name, key])
        ]

    def _text(self, path: str) -> str:
        return pem.joined([self.host.read_text(path)])

    def record(self) -> HostRecord:
        if record := self.files.record():
            return record
        raise RefusedError("This host has no record of a CA rotation", where=ROTATION_RECORD, next_step=RUN_AGAIN)

    def apply(self, stage: str, part: str, changes: Contents, *, api_down: bool) -> bool:
        record, texts = self.record().entering(stage, part), self.files.rendered(changes)
        self.files.write_record(record)
        has_joined = None if api_down else partial(lease_problem, self.host)
        PartRunner(self.host, self.files, self.pods, self.timeout, has_joined).run(record, part, texts)
        self.files.write_record(record.completed(part, time.time()))
        return True

    def replace_files(self, stage: str, part: str, changes: Contents) -> bool:
        """For a server that cannot become healthy yet. The part stays due, and stopped pods stay stopped."""
        self.files.write_record(self.record().entering(stage, part))
        self.files.write_all(self.files.rendered(changes))
        # They read their CAs only at the start. The kubelet or systemd starts them again.
        if part == CONTROL_PLANE:
            for name in self.pods.manifests():
                self.pods.stop_processes(name, by_force=name != ETCD)
        else:
            self.host.run(["systemctl", "try-restart", "--no-block", "etcd.service"])
        return True

    def finish(self) -> bool:
        """Once one host has this stage, the next run knows that a missing record was deleted on purpose."""
        record = self.files.record()
        if record and record.stage != FINISH:
            self.files.write_record(record.entering(FINISH))
        return bool(record and record.stage != FINISH)

    def switch_admin(self, group: str, changes: Contents) -> bool:
        """Bind a group, and then install the admin.conf that relies on it."""
        changed = group != leak.ADMINS and self.files.write_leak_group(group)
        # A control plane that was down during an earlier switch is denied, and another one has bound the group.
        try:
            changed |= leak.set_admin_group(self.api(), group, bound=True)
        except ApiError as exc:
            if exc.status != 403 or group == leak.ADMINS:
                raise
        self.files.write_all(self.files.rendered(changes))
        changed |= leak.set_admin_group(self.api(), group, bound=True)
        changed |= group == leak.ADMINS and self.files.write_leak_group("")
        return changed or bool(changes)

    def requested_credentials(self) -> list[str]:
        if not self._audit_log:
            return ["unknown, because this API server has no audit log"]
        return usage.requested_credentials(self.host, self._audit_log, self.record().rotation.started)

    def publish(self, api: KubeApi | None = None) -> bool:
        """Make the cluster's objects match this control plane's files."""
        api, record = api or self.api(), self.files.record()
        bundles = (self._text(path) for path in (AUTHORITIES[CLUSTER_CA], AUTHORITIES[FRONT_PROXY], FORMER_CAS))
        changed = cluster.publish_cas(api, *bundles)
        return cluster.publish_progress(api, record if record and record.stage != FINISH else None) or changed

    def update_cluster(self, *, token_secrets: bool, after_outage: bool = False) -> dict[str, Any]:
        """Complete a stage that all hosts have completed."""
        changed, api, record, notes = self.publish(), self.api(), self.record(), []
        cluster.wait_for_root_cas(api, self._text(AUTHORITIES[CLUSTER_CA]), self.timeout)
        if SERVICE_ACCOUNT in record.rotation.subjects and record.stage in (SIGN, UNSIGN):
            signer, other = map(key_id, record.rotation.trusted(SERVICE_ACCOUNT, record.stage))
            names = cluster.reissue_token_secrets(api, [other], self.timeout) if token_secrets else []
            notes += [f"reissued the token in the Secret {name}" for name in names]
            notes += [f"restarted {name}" for name in pods.restart_token_writers(api, signer, self.timeout)]
        if CLUSTER_CA in record.rotation.subjects and (record.stage in (DROP, EXTEND) or record.rotation.extended):
            signer = pem.fingerprints(record.rotation.trusted(CLUSTER_CA, record.stage)[0])[0]
            notes += pods.restart_ca_readers(api, signer, self.timeout, at_once=after_outage)
        return {"changed": changed or bool(notes), "notes": notes + self._older_pods(api, record)}

    def _older_pods(self, api: KubeApi, record: HostRecord) -> list[str]:
        if record.stage == EXTEND and CLUSTER_CA in record.rotation.subjects:
            published = float(record.done.get(CONTROL_PLANE, time.time()))
        elif record.stage == DROP and CLUSTER_CA in record.rotation.replaced:
            # The signing stage wrote this key, after every namespace had got the new CA.
            published = os.stat(self.host.real(key_file(API_CERTIFICATE))).st_mtime
        else:
            return []
        return pods.older_pods(api, published, expiry_of(record.rotation.certificates[CLUSTER_CA][OLD]))

    def prove(self, stage: str, address: str, given: Sequence[Mapping[str, Any]]) -> bool:
        record = self.record()
        rotation, servers = record.rotation, list(probes.servers_of(self._roles, address, self._manifests))
        clients, cas = [probes.Probe(**one) for one in given], {}
        if CLUSTER_CA in rotation.subjects:
            # The cross-signed certificate keeps the clients working that have only the old CA.
            signer, certificates = TRUSTED[stage][0], rotation.certificates[CLUSTER_CA]
            is_crossed = stage == SIGN and is_issued_by(rotation.chains[NEW], certificates[OLD])
            is_crossed = is_crossed and expiry_of(certificates[OLD]) > time.time()
            cas = {age: certificates[age] for age in (signer, *([OLD] if is_crossed else []))}

        def problem() -> str:
            found = probes.client_problem(servers, clients) or probes.serving_problem(servers, cas)
            if found or SERVICE_ACCOUNT not in rotation.subjects or CONTROL_PLANE not in self._roles:
                return found
            return probes.token_problem(self.api(local_only=True), rotation.trusted(SERVICE_ACCOUNT, stage))

        if found := wait(problem, self.timeout):
            raise CommandError(f"The stage {stage} is not in effect on this host", found=found, next_step=RUN_AGAIN)
        if SERVICE_ACCOUNT in rotation.subjects and stage in (SIGN, UNSIGN) and KUBELET in record.done:
            # The restarted kubelet has replaced the pods' tokens, and the next stage may invalidate the previous ones.
            time.sleep(max(0.0, min(record.done[KUBELET] - time.time(), 0.0) + TOKEN_RELOAD_SECONDS))
        return self.note_proof(stage)

    def note_proof(self, stage: str) -> bool:
        record = self.record()
        if record.has_completed(stage, PROOF):
            return False
        # A host with no part to restart has not entered the stage yet.
        self.files.write_record(record.entering(stage).completed(PROOF, time.time()))
        return True

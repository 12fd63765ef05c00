"""What kubeadm does to a machine and to the cluster. A join takes its settings from the stored configuration."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import CLUSTER_INFO
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.leak import ADMINS, BINDING
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import (
    ADMIN_CONF,
    API_CERTIFICATE,
    AUTHORITIES,
    KUBELET_CONF,
    key_file,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import inventory as certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import machine_roles, pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_info import KUBEADM_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import find_document
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.cluster import ADDONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.issue import KeyPair
from tests.model import manifests, objects, pki
from tests.model.etcd import DataDir, Log, Member, Store

if TYPE_CHECKING:
    from tests.model.machine import Machine
    from tests.model.world import World

Documents = list[dict[str, Any]]
CA = certificates.CLUSTER_CA.path
HAPROXY_CA = certificates.LOAD_BALANCER_CERTIFICATES[0].path
ROLES = (machine_roles.CONTROL_PLANE, machine_roles.ETCD)
LOCATIONS = {location.name: location for location in certificates.certificate_locations(ROLES)}


class KubeadmExitError(Exception):
    pass


def _require(condition: object, message: str) -> None:
    if not condition:
        raise KubeadmExitError(message)


def signer(machine: Machine, path: str) -> KeyPair:
    return KeyPair(pem.blocks(machine.files[path])[0], machine.files[key_file(path)])


def kubelet_certificate(machine: Machine, ca: KeyPair) -> dict[str, str]:
    pair = pki.leaf(f"system:node:{machine.name}", ca, machine.world.now)
    return {KUBELET_CERTIFICATE: pair.cert + pair.key}


def issue_certificate(machine: Machine, name: str, endpoint: str, names: tuple[str, ...]) -> dict[str, str]:
    """The files of one of a control plane's certificates. names: those that only the API server has."""
    location, now = LOCATIONS[name], machine.world.now
    ca = signer(machine, LOCATIONS[location.signer].path)
    if location.kind == certificates.KUBECONFIG:
        is_admin = location.path == ADMIN_CONF
        client = pki.leaf(name, ca, now, group=ADMINS if is_admin else "")
        server = endpoint if is_admin else f"{machine.address}:6443"
        return {location.path: pki.kubeconfig(server, machine.files[CA], client)}
    served = {machine.name, machine.address, *(names if location.path == API_CERTIFICATE else ())}
    pair = pki.leaf(name, ca, now, tuple(sorted(served)) if location.port else ())
    chain = machine.files.get(certificates.CA_CHAIN, "") if location.path == API_CERTIFICATE else ""
    return {location.path: pair.cert + chain, location.key: pair.key}


def _write_certificates(machine: Machine, cluster: dict[str, Any]) -> None:
    endpoint = cluster["controlPlaneEndpoint"]
    names = (*cluster["apiServer"]["certSANs"], endpoint.rpartition(":")[0], "kubernetes.default.svc.cluster.local")
    files: dict[str, str] = {}
    for name, location in LOCATIONS.items():
        if location.renewed_by == certificates.KUBEADM and not location.optional and location.path not in machine.files:
            files |= issue_certificate(machine, name, endpoint, names)
    machine.put(files, "kubeadm writes the certificates")


def _start_kubelet(machine: Machine, server: str, ca: KeyPair) -> None:
    machine.start_kubelet()
    machine.joins += 1
    files = {KUBELET_CONF: pki.kubeconfig(server, machine.files[CA]), **kubelet_certificate(machine, ca)}
    machine.put(files, "kubeadm starts the kubelet")


def _manifest_files(pods: dict[str, str]) -> dict[str, str]:
    return {f"{STATIC_PODS}/{name}.yaml": text for name, text in pods.items()}


def stored_configuration(world: World) -> dict[str, Any]:
    return manifests.from_yaml(world.store.objects[KUBEADM_CONFIG]["data"]["ClusterConfiguration"])


def store_configuration(world: World, cluster: dict[str, Any]) -> None:
    stored = objects.named(KUBEADM_CONFIG, data={"ClusterConfiguration": manifests.to_yaml(cluster)})
    world.apply(stored, "store the configuration")


def _upload_config(machine: Machine, documents: Documents) -> None:
    store_configuration(machine.world, find_document(documents, "ClusterConfiguration") or {})


def _create_cas(machine: Machine, documents: Documents) -> None:
    now = machine.world.now
    files: dict[str, str] = {}
    for subject, path in AUTHORITIES.items():
        pair = pki.authority(subject, now) if path.endswith(".crt") else pki.signing_key(now)
        files |= {} if path in machine.files else {path: pair.cert, key_file(path): pair.key}
    machine.put(files, "kubeadm creates the CAs")


def _apply_addons(machine: Machine, documents: Documents) -> None:
    cluster = stored_configuration(machine.world)
    version = cluster["kubernetesVersion"].removeprefix("v")
    addons = objects.with_image(ADDONS["coredns"][1], f"coredns:v{component(version, 'coredns')}")
    addons |= objects.with_image(ADDONS["kube-proxy"][1], f"kube-proxy:v{version}")
    kubeconfig = f"server: https://{cluster['controlPlaneEndpoint']}\n"
    addons |= objects.named(objects.KUBE_PROXY, data={"kubeconfig.conf": kubeconfig})
    machine.world.apply(addons, "apply CoreDNS and kube-proxy")


def _init(machine: Machine, documents: Documents) -> None:
    world, cluster = machine.world, find_document(documents, "ClusterConfiguration") or {}
    _write_certificates(machine, cluster)
    if machine.etcd is None:
        machine.set_etcd(DataDir("1", Log("c1", (Member("1", machine.name),), Store())))
    machine.put(_manifest_files(manifests.generate(machine.name, cluster)), "kubeadm writes the manifests")
    _start_kubelet(machine, f"{machine.address}:6443", signer(machine, CA))
    _require(machine.name in world.ready_apis, "the API server does not become healthy")
    _upload_config(machine, documents)
    info = objects.named(
        CLUSTER_INFO, data={"kubeconfig": pki.kubeconfig(cluster["controlPlaneEndpoint"], machine.files[CA])}
    )
    if BINDING not in world.store.objects:
        info |= objects.named(BINDING, subjects=[{"kind": "Group", "name": ADMINS}])
    world.apply(info, "kubeadm writes cluster-info")
    _apply_addons(machine, documents)


def _join(machine: Machine, documents: Documents) -> None:
    world, join = machine.world, documents[0]
    server = world.api_at(join["discovery"]["bootstrapToken"]["apiServerEndpoint"].rpartition(":")[0], machine)
    _require(server, "the endpoint does not respond")
    assert server
    info = world.store.objects[CLUSTER_INFO]["data"]["kubeconfig"]
    bundle = kubeconfig_text.first_field(info, "trust")
    _require(signer(server, CA).cert in bundle, "cluster-info has another CA")
    if "controlPlane" not in join:
        machine.files[CA] = bundle
        _start_kubelet(machine, kubeconfig_text.server_of(info), signer(server, CA))
        _require(machine.name in world.working_kubelets, "the kubelet does not reach the API")
        return
    cluster = stored_configuration(world)
    shared = [file for path in AUTHORITIES.values() for file in (path, key_file(path))]
    machine.put({path: server.files[path] for path in shared}, "kubeadm downloads the CAs")
    _write_certificates(machine, cluster)
    pods = manifests.generate(machine.name, cluster)
    etcd = pods.pop(ETCD)
    machine.put(_manifest_files(pods), "kubeadm writes the manifests")
    _start_kubelet(machine, f"{machine.address}:6443", signer(server, CA))
    _join_etcd(machine, etcd)
    _require(machine.name in world.working_kubelets, "the API server does not become healthy")


def _log(world: World) -> Log:
    if world.log is None:
        raise KubeadmExitError("etcd has no quorum")
    return world.log


def _join_etcd(machine: Machine, manifest: str) -> None:
    world = machine.world
    log = _log(world)
    member = log.member_on(machine.name)
    if member is None:
        _require(log.voters == log.members, "etcdserver: too many learner members in cluster")
        identity = f"{hash((log.cluster_id, log.index)) % 2**32:x}"
        member = Member(identity, machine.name, is_learner=True, has_started=False)
        world.set_members([*log.members, member], f"{machine.name}: kubeadm adds the learner")
    if machine.etcd is None:
        _require(not member.has_started, "etcd: member has already been bootstrapped")
        machine.set_etcd(DataDir(member.id, _log(world)))
    machine.write_manifest(ETCD, manifest)
    _require(machine.etcd and machine.etcd.member_id == member.id, "etcd: the member has been permanently removed")
    members = [replace(other, is_learner=False) if other.id == member.id else other for other in _log(world).members]
    world.set_members(members, f"{machine.name}: kubeadm promotes the learner")


COMMANDS: dict[str, Callable[[Machine, Documents], None]] = {
    "init phase certs ca": _create_cas,
    "init": _init,
    "join": _join,
    "init phase upload-config kubeadm": _upload_config,
    "init phase upload-config all": _upload_config,
    "upgrade node phase addon all": _apply_addons,
}


def run(machine: Machine, command: str, documents: Documents) -> tuple[int, str]:
    """The exit status and the output."""
    try:
        COMMANDS[command](machine, documents)
    except (KubeadmExitError, KubeadmError) as error:
        return 1, str(error)
    return 0, ""

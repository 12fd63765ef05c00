"""One machine. The collection's host code runs on it unchanged, as its Host, its StaticPodIo and its KubeadmIo."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING, Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import CertificateFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF, LEAF, Slot
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import (
    DRILL_RECORD,
    STATIC_PODS,
    STATIC_PODS_KEPT,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import config as encryption
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.interrupted.static_pods import recover
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import (
    KubeadmCommand,
    find_document,
    format_documents,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    StaticPodRunner,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_recovery import START_SECONDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import BACKEND
from tests.model import kubeadm
from tests.model.etcd import DataDir
from tests.model.inventory import ADDRESSES, UNKNOWN_FLAG
from tests.model.manifests import Pod, generate, parse_pod
from tests.unit.doubles.clock import FakeClock

if TYPE_CHECKING:
    from tests.model.world import World

ETCD_LOG = "/var/lib/etcd/member/wal/0.wal"
HAPROXY_CONFIG = "/etc/haproxy/haproxy.cfg"
# The directories that a reset clears.
CLUSTER_DIRECTORIES = ("/etc/kubernetes/", "/etc/cni/", "/var/lib/kubelet/", "/var/lib/quorum-kubeadm", "/etc/haproxy/")


class Files(Host):
    """A file system in memory. No path can exist below its root, so code that bypasses it touches no real file."""

    def __init__(self, files: Iterable[tuple[str, str]] = ()) -> None:
        super().__init__("/dev/null/model")
        self.files = dict(files)

    def read_bytes(self, path: str, limit: int = -1) -> bytes | None:
        return self.files[path].encode() if path in self.files else None

    def read_text(self, path: str, limit: int = -1) -> str | None:
        return self.files.get(path)

    def read(self, path: str) -> str:
        return self.files[path]

    def exists(self, path: str) -> bool:
        # A node keeps its manifest directory while that is empty.
        return path in self.files or bool(self.names(path)) or (path == STATIC_PODS and KUBELET_CONF in self.files)

    def names(self, path: str) -> list[str]:
        prefix = f"{path}/"
        return sorted({name[len(prefix) :].partition("/")[0] for name in self.files if name.startswith(prefix)})

    def start(self, argv: list[str]) -> None:
        raise AssertionError(f"the model has no command {argv}")


@dataclass(frozen=True)
class Balancer:
    """A running HAProxy and keepalived."""

    backends: tuple[str, ...]
    # The VIP that the inventory has comes first.
    vips: tuple[str, ...]
    drained: frozenset[str] = frozenset()
    # keepalived is stopped, until it is started or the machine boots.
    has_released_vip: bool = False


@cache
def parse_keys(text: str) -> encryption.EncryptionConfig:
    return encryption.parse(json.loads(text), "the model", enabling=True)


class ModelCertificateFiles(CertificateFiles):
    """Writes to the machine. A certificate and its key change in one step, so they always match."""

    def __init__(self, machine: Machine, roles: list[str]) -> None:
        super().__init__(machine, roles)
        self.machine = machine

    def _public(self, slot: Slot, text: str) -> dict[str, str]:
        return {"cert": pem.only_certificates(text)} if slot.form == LEAF else super()._public(slot, text)

    def write_all(self, texts: Mapping[str, str | None]) -> None:
        self.machine.put(texts, "replace the certificates")

    def write(self, path: str, text: str | None, mode: int = 0o644) -> None:
        self.machine.put({path: text}, f"{'write' if text else 'delete'} {path.rpartition('/')[2]}")


class Machine(Files):
    """Every method that changes something reports it to the world, which may interrupt the run there."""

    def __init__(self, world: World, name: str) -> None:
        super().__init__()
        self.world, self.name, self.address = world, name, ADDRESSES[name]
        self.is_on = True
        # A lost machine never comes back. Only a fresh one can take its place.
        self.is_lost = False
        self.boots = 0
        self.joins = 0
        # The installed version, and that of the running kubelet.
        self.version = self.kubelet_version = ""
        # A kubelet creates a missing Node only after it has started.
        self.registers = False
        self.etcd: DataDir | None = None
        self.restored_etcd: DataDir | None = None
        # A restore or a recovery has stopped this member. Only that operation may start it.
        self.is_fenced = False
        self.api_crashes = False
        self.balancer: Balancer | None = None
        # The static pods that have started before their certificates were replaced.
        self.stale_pods: frozenset[str] = frozenset()

    def copy(self, world: World) -> Machine:
        other = object.__new__(Machine)
        vars(other).update(vars(self), world=world, files=dict(self.files))
        return other

    def fingerprint(self) -> int:
        values = (value for name, value in vars(self).items() if name not in ("world", "files"))
        return hash((frozenset(self.files.items()), *values))

    def call(self, module: str) -> None:
        self.world.call(module, self.name)

    def changed(self, step: str) -> None:
        self.world.changed(f"{self.name}: {step}")

    def put(self, files: Mapping[str, str | None], step: str) -> None:
        """Write these files as one step. None deletes a file."""
        if all(self.files.get(path) == text for path, text in files.items()):
            return
        for path, text in files.items():
            if text is None:
                self.files.pop(path, None)
            else:
                self.files[path] = text
        self.changed(step)

    def below(self, *directories: str) -> list[str]:
        return [path for path in self.files if path.startswith(directories)]

    def set_etcd(self, data: DataDir | None) -> None:
        self.etcd = data
        self.files.pop(ETCD_LOG, None)
        if data:
            self.files[ETCD_LOG] = ""

    def reset(self) -> None:
        """What node_reset leaves: the binaries, and etcd's data under another name."""
        self.call("node_reset")
        for path in self.below(*CLUSTER_DIRECTORIES):
            del self.files[path]
        self.set_etcd(None)
        self.is_fenced = False
        self.restored_etcd, self.balancer, self.stale_pods = None, None, frozenset()
        self.changed("reset")

    def configure_proxy(self, backends: Mapping[str, str], ca_pem: str) -> None:
        """The kube_lb role on a node. backends: addresses by name. HAProxy always runs with these files."""
        lines = ["# Kept by quorum.kubeadm.", "frontend kube_api_local", f"    bind 127.0.0.1:{local_proxy.PORT}"]
        lines += [f"    server {name} {address}:6443 track checks/{name}" for name, address in sorted(backends.items())]
        self.put({HAPROXY_CONFIG: "\n".join(lines), kubeadm.HAPROXY_CA: ca_pem}, "configure the proxy")

    @property
    def proxy_backends(self) -> list[str]:
        return [name for name, _address in BACKEND.findall(self.files.get(HAPROXY_CONFIG, ""))]

    def start_kubelet(self) -> None:
        self.kubelet_version, self.registers = self.version, True

    def restart_kubelet(self) -> None:
        self.start_kubelet()
        self.changed("restart the kubelet")

    @property
    def boot_id(self) -> str:
        return f"{self.name}-{self.boots}/1"

    def power_off(self) -> None:
        self.is_on, self.stale_pods = False, frozenset()
        if self.balancer:
            self.balancer = Balancer(self.balancer.backends, self.balancer.vips)

    def power_on(self) -> None:
        self.is_on, self.boots = True, self.boots + 1
        # A drill's service rolls it back at boot.
        self.files.pop(DRILL_RECORD, None)
        self.start_kubelet()

    def recover_pods(self) -> list[str]:
        """static_pods_hold with `state: recovered`, and the service that does the same at boot."""
        clock = FakeClock()
        runner = StaticPodRunner(self, 0, clock.now, lambda _seconds: clock.sleep(START_SECONDS))
        return recover(self, runner, check_mode=False, certificates=ModelCertificateFiles(self, []))

    def pod(self, component: str) -> Pod | None:
        text = self.files.get(f"{STATIC_PODS}/{component}.yaml")
        return parse_pod(text) if text else None

    def encryption_keys(self) -> encryption.EncryptionConfig | None:
        """The keys of the running API server. The playbooks change the file only while it is stopped."""
        pod = self.pod(API)
        text = self.files.get(pod.encryption_config) if pod else None
        return parse_keys(text) if text else None

    # Host and KubeadmIo.

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        assert argv[0] in ("systemctl", "journalctl"), f"the model has no command {argv}"
        if "restart" in argv and any(word.startswith("kubelet") for word in argv):
            self.restart_kubelet()
        if argv[1:] == ["is-active", "haproxy.service"] and not self.balancer:
            return Result(3, "inactive", "")
        return Result(0, "", "")

    def write(self, path: str, text: str, mode: int = 0o600) -> None:
        self.put({path: text}, f"write {path.rpartition('/')[2]}")

    def remove(self, path: str) -> None:
        """KubeadmIo passes a path, and StaticPodIo a component."""
        file = f"{STATIC_PODS}/{path}.yaml" if path in COMPONENTS else path
        self.put({file: None}, f"delete {file.rpartition('/')[2]}")

    def chmod(self, path: str, mode: int) -> bool:
        return False

    def kubeadm(self, argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        return kubeadm.run(self, " ".join(argv[1:]), [json.loads(part) for part in document.split("\n---\n")])

    def execute(self, command: KubeadmCommand, documents: list[dict[str, Any]], timeout: float) -> tuple[int, str]:
        return self.kubeadm(["kubeadm", *command.arguments], format_documents(documents), timeout)

    def sync(self) -> None:
        """The model's files are always on disk."""

    def is_key_pair(self, cert: str, key: str) -> bool:
        return True

    def api_arguments(self) -> str:
        return ""

    def api_ready(self, url: str) -> bool:
        return self.name in self.world.ready_apis

    # StaticPodIo. The kubelet follows the manifests at once.

    def _manifests_in(self, folder: str) -> dict[str, str]:
        return {name: self.files[path] for name in COMPONENTS if (path := f"{folder}/{name}.yaml") in self.files}

    def manifests(self) -> dict[str, str]:
        return self._manifests_in(STATIC_PODS)

    def saved_manifests(self) -> dict[str, str]:
        return self._manifests_in(STATIC_PODS_KEPT)

    def save_manifest(self, component: str) -> None:
        active, saved = f"{STATIC_PODS}/{component}.yaml", f"{STATIC_PODS_KEPT}/{component}.yaml"
        self.stale_pods -= {component}
        self.put({saved: self.files.get(saved, self.files[active]), active: None}, f"stop {component}")

    def write_manifest(self, component: str, text: str) -> None:
        self.put({f"{STATIC_PODS}/{component}.yaml": text}, f"start {component}")

    def delete_saved(self) -> None:
        self.put(dict.fromkeys(self.below(f"{STATIC_PODS_KEPT}/")), "delete the saved manifests")

    def is_running(self, component: str) -> bool:
        pod = self.pod(component)
        is_broken = {ETCD: self.etcd is None, API: self.api_crashes}.get(component)
        if not self.is_on or pod is None or is_broken:
            return False
        return f"--{UNKNOWN_FLAG}=true" not in pod.flags and all(path in self.files for path in pod.mounted_files)

    def stop_processes(self, component: str, *, by_force: bool) -> None:
        """The kubelet starts the container again at once."""
        self.stale_pods -= {component}

    def health_problem(self, component: str, manifest: str) -> str:
        if not self.is_running(component):
            return "it is not running"
        healthy = {ETCD: self.world.serving_members, API: self.world.ready_apis}.get(component, [self.name])
        return "" if self.name in healthy or self.world.starts_in_parallel else "it is not healthy"

    def differences(self, component: str, manifest: str) -> list[str]:
        """The model's kubelet always runs the active manifest."""
        return []

    def reset_backoff(self, components: Sequence[str]) -> None:
        """The model's kubelet has no backoff."""

    def recent_log(self, component: str) -> str:
        return ""

    def generate_manifests(self, program: str, documents: list[dict[str, Any]], timeout: float) -> dict[str, str]:
        return generate(self.name, find_document(documents, "ClusterConfiguration") or {})

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of enabling encryption at rest on one control plane."""

from __future__ import annotations

import os
import secrets
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

from ..common.next_steps import Manual, NextStep, Playbook
from ..common.yaml_source import load_yaml
from ..errors import RefusedError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from ..host.kubeadm_files import ENCRYPTION_MARKER
from ..host.manifest_flags import flag
from ..host.processes import static_pod_pids
from ..kube.cluster_info import KUBEADM_CONFIG
from ..kubeadm.config import ENCRYPTION_CONFIG
from ..kubeadm.static_pods import API, StaticPodPlan, StaticPodRunner, plan_static_pods
from .config import EncryptionConfig, new_configuration, parse
from .enable_plan import DECRYPTING, ENCRYPTING, PLAINTEXT, UNSETTLED
from .host import read_config, read_loaded_config, remove_leftovers
from .kubeadm_edits import FLAG, encrypting_cluster_configuration, encrypting_manifest


class ConfigMapApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    def get(self, path: str) -> dict[str, Any]: ...

    def patch(self, path: str, body: dict[str, Any]) -> dict[str, Any]: ...


def _loaded(path: str) -> EncryptionConfig | None:
    return read_loaded_config(path, enabling=True)


@dataclass
class EnablingHost:
    """One control plane. In check mode, every step only reports whether it would change something."""

    runner: StaticPodRunner
    check_mode: bool = False
    path: str = ENCRYPTION_CONFIG
    marker: str = ENCRYPTION_MARKER
    loaded: Callable[[str], EncryptionConfig | None] = _loaded

    def config(self) -> EncryptionConfig | None:
        return read_config(self.path, enabling=True) if os.path.exists(self.path) else None

    def _manifest(self) -> str:
        """The API server's manifest, also if an interrupted run has moved it aside."""
        saved, active = self.runner.pods.saved_manifests(), self.runner.pods.manifests()
        others = sorted(set(saved) - {API})
        if others or API not in {**saved, **active}:
            raise RefusedError(
                "Another operation on this control plane node is unfinished",
                where="/etc/kubernetes/manifests",
                found=f"saved manifests of {', '.join(others)}" if others else f"no manifest of {API}",
                next_step=NextStep(Manual("Finish the upgrade, restart or restore by running its playbook again")),
            )
        return {**saved, **active}[API]

    def mode(self) -> str:
        """Raises if the manifest cannot be edited, so that the plan refuses it before any change."""
        manifest = self._manifest()
        has_flag = encrypting_manifest(manifest) == manifest
        # A missing file is an error if the API server uses it: a new key could not read the stored Secrets.
        config, loaded = read_config(self.path, enabling=True) if has_flag else self.config(), self.loaded(self.path)
        self._require_loaded_keys(config, loaded)
        if loaded is None or self.runner.pods.saved_manifests():
            return UNSETTLED
        if not has_flag:
            return PLAINTEXT
        if config is None or (loaded.keys, loaded.encrypts) != (config.keys, config.encrypts):
            return UNSETTLED
        return ENCRYPTING if config.encrypts else DECRYPTING

    def _require_loaded_keys(self, config: EncryptionConfig | None, loaded: EncryptionConfig | None) -> None:
        lost = set(loaded.keys if loaded else ()) - set(config.keys if config else ())
        if lost:
            pid = next(iter(static_pod_pids(Host(), API)), "PID")
            raise RefusedError(
                "The running API server has a key that is not in its file, and a restart would lose it",
                where=self.path,
                found=", ".join(sorted(key.name for key in lost)),
                next_step=f"Restore the file from /proc/{pid}/root{self.path}",
            )

    def decrypt(self, source: EncryptionConfig | None) -> bool:
        """Restart the API server with the key, still writing plaintext. source: another control plane's file."""
        if self.mode() in (DECRYPTING, ENCRYPTING):
            return False
        own = self.config()
        if own and source and set(own.keys) != set(source.keys):
            raise RefusedError(
                "Another control plane node has different encryption keys",
                where=self.path,
                found=", ".join(own.secrets),
                next_step="Compare the files of all control plane nodes. Keep the keys that the values in etcd need",
            )
        config = own or source or parse(load_yaml(new_configuration(secrets.token_bytes)), self.path)
        if not self.check_mode:
            make_folders(os.path.dirname(self.path), 0o700)
            write_file(self.marker, f"{Playbook('enable_encryption')} has not finished.\n", 0o600)
            self._restart(config.switched(encrypts=False))
        return True

    def encrypt(self) -> bool:
        """Restart the API server so that it encrypts. The caller has checked that all others can decrypt."""
        mode, config = self.mode(), self.config()
        if mode == ENCRYPTING:
            return False
        if mode != DECRYPTING or config is None:
            raise RefusedError(
                "This API server has not started with the encryption key yet",
                where=self.path,
                found=mode,
                next_step=NextStep("Run it again to continue: ", Playbook("enable_encryption")),
            )
        if not self.check_mode:
            self._restart(config.switched(encrypts=True))
        return True

    def _restart(self, text: str) -> None:
        """The file is written only while the API server is stopped, so a running one has what is in the file."""

        def write() -> None:
            remove_leftovers(self.path)
            write_file(self.path, text, 0o600)

        pods = self.runner.pods
        if API in pods.saved_manifests() and API in pods.manifests():
            # An interrupted run has left a manifest without the key. A later rollback must never return to it.
            self.runner.run(StaticPodPlan(manifests={API: pods.manifests()[API]}))
        desired = {API: encrypting_manifest(self._manifest())}
        self.runner.run(plan_static_pods(pods.manifests(), desired, restart=[API]), write)

    def store(self, api: ConfigMapApi) -> bool:
        """Give the settings to control planes that join later. A custom configuration is left to its owner."""
        pods = self.runner.pods
        used = flag({**pods.saved_manifests(), **pods.manifests()}.get(API, ""), FLAG)
        # In check mode, the manifest does not have the flag yet.
        if used != ENCRYPTION_CONFIG and (used or not self.check_mode):
            return False
        stored = api.get(KUBEADM_CONFIG)
        before = str(stored["data"]["ClusterConfiguration"])
        after = encrypting_cluster_configuration(before)
        if after != before:
            version = {"resourceVersion": stored["metadata"]["resourceVersion"]}
            # In check mode, the client sends this as a dry run.
            api.patch(KUBEADM_CONFIG, {"metadata": version, "data": {"ClusterConfiguration": after}})
        return after != before

    def finish(self) -> bool:
        """Remove the marker that makes preflight report an unfinished run."""
        marked = os.path.exists(self.marker)
        if marked and not self.check_mode:
            remove(self.marker)
        return marked

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask a node's containerd what its configuration means, now and with staged files. Leaves the node as it is.

The configuration may contain registry passwords, so those settings leave the host only by name.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..errors import UnreachableError
from ..host.containerd_runtimes import CONFIG, FOLDER, HIGHEST_VERSION, IMPORTS, MARK, OWN_FILE, kept_files
from ..host.containerd_toml import parse_toml, toml_value
from ..host.file_specs import FileSpec
from ..host.host import Host
from ..reset.owned import CERTS_D, NAMESPACE
from ..software.containerd import Containerd
from ..software.release_images import pull_image
from . import containerd_config as config
from .containerd_config import BIN_DIR, BIN_DIRS, BY_VARIABLE, ROLE_SETTINGS, Settings
from .layout import program

# The settings that may be secret move to this file instead of the inventory.
CARRIED_FILE = f"{FOLDER}/adopted.toml"
# NVIDIA's GPU Operator installs its runtimes here, and configures each new node itself.
GPU_OPERATOR = "/usr/local/nvidia/"
SCRATCH_NAMESPACE, PULL_SECONDS = "quorum-kubeadm-check", 120.0
NOT_LOADED = "the whole configuration, which containerd cannot load"


@dataclass
class NodeContainerd:
    host: Host

    def _ask(self, *words: str) -> dict[str, Any]:
        """Empty if containerd rejects the configuration."""
        result = self.host.run([program(self.host, "containerd"), *words])
        return {} if result.code else parse_toml(result.out)

    @cached_property
    def dump(self) -> dict[str, Any]:
        return self._ask("config", "dump")

    @property
    def keeps_its_file(self) -> bool:
        """containerd 1.7 does, until upgrade_containerd."""
        return bool(self.dump.get("version", 0) < HIGHEST_VERSION)

    def _kept(self, files: Mapping[str, str]) -> dict[str, str]:
        """The files that the role adds to these, to preserve runtimes and imports."""
        desired = [FileSpec(path, text.encode(), 0o600) for path, text in files.items()]
        return {spec.path: (spec.content or b"").decode() for spec in kept_files(self.host, desired)}

    def _staged_dump(self, files: Mapping[str, str]) -> dict[str, Any]:
        """The dump of a node that has these files in addition to its drop-ins."""
        imports = {name: self.host.real(f"{FOLDER}/{name}") for name in self.host.names(FOLDER)}
        memory = self.host.real("/run") if self.host.exists("/run") else None
        with tempfile.TemporaryDirectory(prefix="quorum-containerd-", dir=memory) as folder:
            staged = {os.path.basename(path): text for path, text in files.items() if os.path.dirname(path) == FOLDER}
            imports |= {name: f"{folder}/{name}" for name in staged}
            listed = toml_value([imports[name] for name in sorted(imports) if name.endswith(".toml")])
            staged["main"] = IMPORTS.sub(lambda _match: f"imports = {listed}", files[CONFIG])
            for name, text in staged.items():
                with open(f"{folder}/{name}", "w", encoding="utf-8") as stream:
                    stream.write(text)
            return self._ask("--config", f"{folder}/main", "config", "dump")

    def _changed(self, after: Mapping[str, Any]) -> Settings:
        return config.changed_settings(self.dump, after, has_docker_certs=bool(self.host.names(config.DOCKER_CERTS)))

    def _base_dump(self) -> dict[str, Any]:
        """The configuration that the role's defaults would give this node, without its runtimes."""
        if self.keeps_its_file:
            return self._ask("config", "default")
        files = {CONFIG: config.main_file()}
        kept = self._kept(files)
        return self._staged_dump(
            files | {path: text for path, text in kept.items() if "/runtime-" not in path or GPU_OPERATOR in text}
        )

    @cached_property
    def _custom(self) -> Settings:
        base = self._base_dump()
        changed = self._changed(base) if base else {}
        custom = {key: value for key, value in changed.items() if key not in BY_VARIABLE}
        if self.keeps_its_file:
            return {key: value for key, value in custom.items() if value != ROLE_SETTINGS.get(key)}
        # containerd 2.0 knows only the older name.
        if BIN_DIRS in custom and BIN_DIRS not in config.by_key(base):
            custom[BIN_DIR] = custom.pop(BIN_DIRS)[0]
        return custom

    @property
    def public_settings(self) -> Settings:
        return {key: value for key, value in self._custom.items() if not config.is_secret(key, value)}

    @property
    def secret_settings(self) -> Settings:
        return {key: value for key, value in self._custom.items() if config.is_secret(key, value)}

    def carried_file(self) -> dict[str, str]:
        """CARRIED_FILE with its text, if the node still needs it written."""
        is_replaced = (self.host.read_text(CONFIG) or "").startswith(MARK)
        if is_replaced or self.keeps_its_file or not self.secret_settings:
            return {}
        return {CARRIED_FILE: config.drop_in(self.secret_settings)}

    def staged_settings(self, files: Mapping[str, str]) -> tuple[Settings, Settings]:
        """The effective settings with these files of the role, and the current values of those that would change."""
        after = self._staged_dump({**files, **self._kept(files), **self.carried_file()})
        return config.effective(after), self._changed(after) if after else {(NOT_LOADED,): ""}

    def uncarried(self) -> list[str]:
        """The settings that would change although the inventory has public_settings."""
        if self.keeps_its_file:
            return []
        changed = self.staged_settings({CONFIG: config.main_file(), OWN_FILE: config.drop_in(self.public_settings)})[1]
        return [config.short_name(key) for key in changed if key not in BY_VARIABLE]

    def require_image(self, ref: str) -> None:
        """Only a pull proves that the mirrors, logins and proxy work. It goes to a namespace that is then removed."""
        ctr = program(self.host, "ctr")
        if ref in Containerd(self.host, ctr, NAMESPACE, PULL_SECONDS).images():
            return
        error = pull_image(Containerd(self.host, ctr, SCRATCH_NAMESPACE, PULL_SECONDS), ref, CERTS_D)
        self.host.run([ctr, "-n", SCRATCH_NAMESPACE, "images", "rm", "--sync", ref])
        self.host.run([ctr, "namespaces", "rm", SCRATCH_NAMESPACE])
        if error:
            current = config.effective(self.dump).get(config.SANDBOX)
            step = NextStep(f"Make the image available, or set containerd_sandbox_image to {current}. Then ", Rerun())
            raise UnreachableError("The new sandbox image cannot be pulled", where=ref, found=error, next_step=step)

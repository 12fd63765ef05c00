# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An add-on combined with the user's settings: everything about it that needs neither a download nor helm. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from . import fields
from .conditions import Condition, parse_condition, parse_health_condition
from .entries import Entries, resolve
from .images import Image
from .ports import AddonPort, parse_port
from .privileged_pods import parse_exemption
from .proof_spec import parse_proof
from .record import AddonRecord
from .release import AddonRelease
from .rendered import RenderedAddon
from .request import AddonRequest, all_images
from .secret_values import hiding, likely_secrets, strings_in
from .settings import resolve_settings
from .substitution import Scope

# Stands for the images of an inline add-on until its objects are rendered.
NOT_LISTED = "all images (the entry lists none)"


@dataclass(frozen=True)
class ConfiguredAddon:
    release: AddonRelease
    request: AddonRequest
    scope: Scope
    secrets: tuple[str, ...] = field(repr=False)

    @property
    def images(self) -> tuple[Image, ...]:
        return all_images(self.release, self.request)

    @property
    def public(self) -> Scope:
        """The scope for data that is stored or printed. A secret setting only shows whether it is set."""
        declared = self.release.settings
        values = {
            name: bool(one) or None if declared[name].secret else one for name, one in self.scope.settings.items()
        }
        return Scope(values, self.scope.cluster)

    def conditions(self, raw: Entries, name: str) -> tuple[Condition, ...]:
        return resolve(raw, parse_condition, self.public, f"{self.release.title}, {name}")

    def ports(self) -> tuple[AddonPort, ...]:
        return resolve(self.release.ports, parse_port, self.public, f"{self.release.title}, ports")

    def namespace_labels(self) -> dict[str, str]:
        filled = {"namespace_labels": self.public.fill(self.release.namespace_labels)}
        found = fields.read_fields(filled, {"namespace_labels": read.labels}, (), self.release.title)
        return dict(found["namespace_labels"])

    def address_ranges(self) -> Iterator[tuple[str, str]]:
        """Each range that the add-on hands out, with the name of its setting."""
        for name, setting in self.release.settings.items():
            if setting.format == "address_range":
                yield from ((name, text) for text in strings_in(self.scope.settings[name]))

    def describe(self) -> RenderedAddon:
        """The add-on without its steps."""
        release = self.release
        with hiding(self.secrets):
            proofs = tuple(self.scope.select(release.proofs))
            for proof in proofs:
                parse_proof(proof, f"{release.title}, proofs")
        rules = AddonRecord(
            release.name,
            release.version,
            namespace=release.namespace,
            kubernetes=release.kubernetes,
            requires=tuple(one.name for one in release.requirements_for(self.request.settings)),
            provides=release.provides,
            keep=release.keep,
            health=resolve(release.health, parse_health_condition, self.public, f"{release.title}, health"),
            gates=self.conditions(release.gates, "gates"),
            removable=self.conditions(release.removable, "removable"),
        )
        exempt = resolve(
            release.privileged_only_in, parse_exemption, self.public, f"{release.title}, privileged_only_in"
        )
        unpinned = [image.by_tag for image in self.images if not image.digest]
        return RenderedAddon(
            rules,
            (),
            secrets=self.secrets,
            sequential_upgrades=release.sequential_upgrades,
            proofs=proofs,
            unpinned=(NOT_LISTED,) if release.has_unknown_images else tuple(unpinned),
            apis=release.apis,
            take_over=self.request.take_over,
            privileged_only_in=tuple(name for entry in exempt for name in entry) if exempt else None,
        )


def configure(release: AddonRelease, request: AddonRequest, cluster: Mapping[str, Any]) -> ConfiguredAddon:
    """Validate the user's settings. cluster: what $cluster reads."""
    values = resolve_settings(release.settings, release.checks, request.settings, cluster, release.name)
    secrets = [*strings_in([values[name] for name, setting in release.settings.items() if setting.secret])]
    arguments = dict(one.partition("=")[::2] for one in request.args)
    own_steps = [(step.values, step.objects, step.patches) for step in release.steps] if request.inline else []
    secrets += likely_secrets([request.values, request.patches, arguments, own_steps])
    return ConfiguredAddon(release, request, Scope(values, cluster), tuple(dict.fromkeys(secrets)))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the cert-manager add-on makes of its settings."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import evaluate
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.configured import ConfiguredAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import configure_addons

CA = "-----BEGIN CERTIFICATE-----\nY2E=\n-----END CERTIFICATE-----\n"
EMAIL = {"acme_email": "ops@example.com"}
BINDING = {"acme_eab_key_id": "team", "acme_eab_key": "c2VjcmV0-_"}


def configured(**settings: Any) -> ConfiguredAddon:
    (addon,) = configure_addons({"kube_addons": [{"name": "cert-manager", "settings": settings}]}, nodes=[])
    return addon


def own_objects(**settings: Any) -> dict[str, Any]:
    """The objects besides the chart's, by kind."""
    addon = configured(**settings)
    steps = [step for step in addon.release.steps if addon.scope.holds(step.when)]
    return {obj["kind"]: obj for step in steps for obj in addon.scope.select(step.objects)}


@pytest.mark.parametrize("empty", [{}, {"acme_ca": "", "acme_eab_key_id": "", "acme_eab_key": ""}])
def test_a_public_server_needs_only_an_email_address(empty: dict[str, str]) -> None:
    objects = own_objects(**EMAIL, **empty)
    assert list(objects) == ["ClusterIssuer"]
    assert set(objects["ClusterIssuer"]["spec"]["acme"]) == {"server", "email", "privateKeySecretRef", "solvers"}


def test_a_private_server_gets_its_ca_and_account_binding() -> None:
    objects = own_objects(**EMAIL, **BINDING, acme_ca=CA)
    acme, secret = objects["ClusterIssuer"]["spec"]["acme"], objects["Secret"]
    assert base64.b64decode(acme["caBundle"]).decode() == CA
    reference = {"name": secret["metadata"]["name"], "key": "key"}
    assert acme["externalAccountBinding"] == {"keyID": "team", "keySecretRef": reference}
    assert secret["stringData"] == {"key": BINDING["acme_eab_key"]}
    assert BINDING["acme_eab_key"] in configured(**EMAIL, **BINDING).secrets


@pytest.mark.parametrize(
    ("settings", "advice"),
    [
        ({"acme_ca": CA}, "Set acme_email"),
        (BINDING, "Set acme_email"),
        ({**EMAIL, "acme_eab_key_id": "team"}, "Set both"),
        ({**EMAIL, **BINDING, "acme_eab_key": "c2VjcmV0+/=="}, "Set acme_eab_key"),
        ({**EMAIL, "acme_ca": "/etc/ssl/ca.crt"}, "Set acme_ca"),
        ({**EMAIL, "acme_ca": f"{CA}-----BEGIN PRIVATE KEY-----"}, "Set acme_ca"),
        ({"acme_nameservers": ["192.0.2.53"]}, "Set acme_nameservers"),
    ],
)
def test_settings_that_cannot_work_are_refused(settings: dict[str, Any], advice: str) -> None:
    with pytest.raises(InputError, match=advice):
        configured(**settings)


@pytest.mark.parametrize("change", [{"gateway_api": True}, {"acme_nameservers": ["[2001:db8::53]:53"]}])
def test_a_changed_configuration_restarts_the_controller(change: dict[str, Any]) -> None:
    before, after = (addon.scope.fill(addon.release.steps[0].values) for addon in (configured(), configured(**change)))
    assert before["config"] != after["config"]
    assert before["podAnnotations"] != after["podAnnotations"]


@pytest.mark.parametrize(
    ("conditions", "healthy"),
    [
        (None, False),
        ([{"type": "Ready", "status": "True", "observedGeneration": 1}], False),
        ([{"type": "Ready", "status": "False", "observedGeneration": 2}], False),
        ([{"type": "Ready", "status": "True", "observedGeneration": 2}], True),
    ],
)
def test_the_account_must_be_registered_with_the_current_server(conditions: Any, healthy: bool) -> None:
    condition = configured(**EMAIL).describe().rules.health[-1]
    issuer = {"metadata": {"generation": 2}, **({"status": {"conditions": conditions}} if conditions else {})}
    assert (evaluate(condition, issuer) is None) == healthy

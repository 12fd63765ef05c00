# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that keep secrets out of reports and adopted inventories."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import likely_secrets
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_flags import mentions_secret, shown_value
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_text import hide_shapes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeadm_files import without_secrets


@pytest.mark.parametrize("name", ["--oidc-client-secret", "AWS_CREDENTIALS", "KEY", "DB_PASS", "db_pwd", "HSM_PIN"])
def test_a_telling_name_hides_the_value(name: str) -> None:
    assert "hunter2" not in shown_value(name, "hunter2")


@pytest.mark.parametrize("value", ["me:hunter2@proxy:3128", "http://me:hunter2@proxy:3128"])
def test_the_login_of_a_proxy_is_hidden(value: str) -> None:
    assert "hunter2" not in shown_value("HTTPS_PROXY", value)


@pytest.mark.parametrize("name", ["--token-auth-file", "client-cert-auth", "HTTPS_PROXY", "MONKEY"])
def test_other_values_are_shown(name: str) -> None:
    assert shown_value(name, "plain") == "plain"


@pytest.mark.parametrize("text", ["BEGIN EC PRIVATE KEY", "Authorization = 1", "https://me:1@host", "Password=1"])
def test_a_text_that_mentions_a_secret_is_recognized(text: str) -> None:
    assert mentions_secret(text)


def test_the_configuration_of_a_credential_provider_is_public() -> None:
    assert not mentions_secret("kind: CredentialProviderConfig")


@pytest.mark.parametrize(
    "name",
    ["DB_PASS", "MYSQL_PWD", "HSM_PIN", "VAULT_SECRET_ID", "SSH_KEY", "db-pass", "passphrase", "apiKey", "x-auth"],
)
def test_all_callers_agree_on_a_secret_name(name: str) -> None:
    assert shown_value(name, "hunter2") == "(hidden)"
    assert hide_shapes(f"set {name}=hunter2") == f"set {name}=(secret)"
    assert list(likely_secrets({name: "hunter2"})) == ["hunter2"]
    assert without_secrets([f"--{name}=hunter2", f"--{name}", "hunter2"]) == [f"--{name}"] * 2
    assert mentions_secret(f"Environment={name.upper()}=hunter2")


@pytest.mark.parametrize(
    "flag",
    [
        "--anonymous-auth=false",
        "--authorization-mode=Node,RBAC",
        "--client-cert-auth=true",
        "--etcd-servers=https://192.0.2.1:2379,https://[2001:db8::1]:2379",
        "--image-credential-provider-config=/etc/provider.yaml",
        "--kubelet-client-key=/srv/pki/kubelet-client.key",
        "--oidc-username-prefix=oidc:",
        "--pod-infra-container-image=registry.example.com:5000/pause:3.10@sha256:0123",
        "--requestheader-username-headers=X-Remote-User",
        "--service-account-signing-key-file=/srv/sa.key",
        "--use-service-account-credentials=true",
    ],
)
def test_all_callers_keep_a_harmless_flag(flag: str) -> None:
    """adopt refuses a flag, or leaves it out of the inventory, if shown_value changes it."""
    name, _equals, value = flag.partition("=")
    assert shown_value(name, value) == value
    assert hide_shapes(flag) == flag
    assert not list(likely_secrets({name.lstrip("-"): value}))
    assert without_secrets([flag, name, value]) == [flag, name, value]


def test_adopt_copies_labels_and_sections_that_only_sound_secret() -> None:
    labels = "example.com/auth=ldap,key=a"
    assert shown_value("--node-labels", labels) == labels
    assert not mentions_secret(f"Environment=KUBELET_EXTRA_ARGS=--node-labels={labels}\nEnvironment=PWD=/var/lib/a")
    assert shown_value("authorization", '{"mode": "Webhook"}') == '{"mode": "Webhook"}'
    assert not list(likely_secrets({"auth": {"username": "postgres"}, "tolerations": [{"key": "dedicated"}]}))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Secrets in free text are hidden, in linear time, and what a diagnosis needs stays."""

from __future__ import annotations

import json
import time

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.log_lines import shortened
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_flags import mentions_secret, shown_value
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_text import (
    credentials,
    hide_directives,
    hide_shapes,
)
from tests.unit.doubles.secret_samples import KEY, KEY_LINES, b64, hook_failure, probe_timeout, random_base64

# Text, and the part of it that is secret.
SHAPED = [
    (KEY, "c2hvcnQ"),
    (json.dumps({"pem": KEY}), "c2hvcnQ"),
    (f"a key whose first line was rotated away: {KEY_LINES[2]}", KEY_LINES[2]),
    (f"client-key-data: {b64(KEY)}", b64(KEY)[40:80]),
    (f"loaded {random_base64(32)}", random_base64(32)),
    ("kubeadm join abcdef.0123456789ghijkl", "0123456789ghijkl"),
    (f"kubeadm join --certificate-key {'5a' * 32}", "5a5a"),
    ("sent eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.hunter2-signature", "hunter2"),
    ('Authorization = ["Basic aHVudGVyMjpodW50ZXIy"]', "aHVudGVy"),
    ("-H 'Authorization: Bearer hunter2-opaque'", "hunter2"),
    ("proxyconnect http://alice:p@ss-hunter2@proxy.example.com:3128", "hunter2"),
    ("https://hunter2@git.example.com/x", "hunter2"),
    ('Get "https://s3.example.com/blob?X-Amz-Signature=hunter2": EOF', "hunter2"),
    ("    - --oidc-client-secret=hunter2", "hunter2"),
    ('  password = "two words hunter2"', "hunter2"),
    (r'msg="{\"password\":\"hunter2\"}"', "hunter2"),
    ("AWS_SECRET_ACCESS_KEY=hunter2", "hunter2"),
    ("Env:[]EnvVar{EnvVar{Name:DSN,Value:a,hunter2,ValueFrom:nil,},}", "hunter2"),
    ('Response Body: {"kind":"Secret","data":{"x":"hunter2"}}', "hunter2"),
    ("    env:\n    - name: DSN\n      value: |\n        hunter2\n    image: etcd", "hunter2"),
    ("staticPodURLHeader:\n  X-Key:\n  - hunter2\nkind: x", "hunter2"),
    ("    auth_pass hunter2", "hunter2"),
    ("  stats auth admin:hunter2", "hunter2"),
    ("token hunter.0123456789ghijkl", "hunter"),
    ("Bearer hunter2", "hunter2"),
    ("eyJhunter2.payload", "hunter2"),
    ("https://hunter2:x@registry.test/v2", "hunter2"),
    ('https://store.test/blob?signature="hunter2"', "hunter2"),
    ('err="bad flag --token-value=hunter2"', "hunter2"),
    ('{"secretString":"two words hunter2"}', "hunter2"),
    ("password=/var/hunter2", "hunter2"),
    ("password=(a'hunter2", "hunter2"),
    ("password='a, hunter2'", "hunter2"),
    ("token=Basic hunter2hunter2", "hunter2"),
]
SHAPED += [
    (text, "hunter2")
    for text in (
        "DB_PASS=hunter2",
        "export MYSQL_PWD=two words hunter2",
        "pass = hunter2",
        "key = hunter2",
        "key=hunter2",
        "  - VAULT_SECRET_ID: hunter2",
        "  - HSM_PIN: hunter2",
        "  - HTTPS_PROXY: bob:hunter2@proxy:3128",
        "https_proxy=bob:hunter2@proxy",
        "dial bob:hunter2@proxy.example.com:3128 failed",
        "Authorization: Token hunter2",
        'Authorization = ["AWS4-HMAC-SHA256 SignedHeaders=host, Signature=hunter2"]',
        "sent bearer hunter2",
        "open user:hunter2@tcp(db)/shop",
        "postgres://bob:a/hunter2@db/shop",
        "postgres://bob:hunter2/a@db/shop",
        '[plugins."io.containerd.grpc.v1.cri".registry.headers]\n  X-Tenant = [\n    "hunter2",\n  ]\n[debug]',
        '[host."https://r.example.com".header]\n  X-Tenant = "hunter2"',
        'headers = { X-Tenant = ["hunter2"] }',
        'headers.X-Tenant = ["hunter2"]',
        '{"staticPodURLHeader": {\n  "X-Tenant": ["hunter2"]\n}}',
        "authentication { auth_type PASS auth_pass hunter2 }",
        '{"name":"DB_PASSWORD","value":"hunter2"}',
        '{"value": "hunter2", "name": "DSN"}',
        json.dumps(json.dumps({"last-applied-configuration": json.dumps({"name": "A", "value": 'a\\"hunter2'})})),
        "env: [{name: DSN, value: hunter2}]",
        r'password="a\"b hunter2"',
        'x token=a,password="two words hunter2"',
        "x password=t,hunter2",
        "x password={hunter2}",
        "x token-auth=true,password=hunter2",
        "server --db-password hunter2",
        "&Container{Name:db,Command:[],Args:[hunter2],WorkingDir:,}",
        "&Container{Name:db,Command:[redis -a hunter2],Args:[],WorkingDir:,}",
        "Exec:&ExecAction{Command:[redis-cli -a hunter2],},",
        "HTTPHeader{Name:X-Tenant,Value:hunter2,},",
        '{"command":["redis-server"],"args":["hunter2"]}',
        "cmd=[redis-cli -a hunter2]",
        'cmd=["redis-cli","-a","hunter2',
        'command "redis-cli -a hunter2" timed out',
        r'err="exec: \"/bin/db -phunter2\": stat /bin/db -phunter2: no such file or directory"',
    )
]
COMMANDS = [
    ("redis-cli", "-a", "hunter2", "ping"),
    ("mongosh", "--username", "root", "--password", "hunter2"),
    ("mysqladmin", "ping", "-uroot", "-phunter2"),
    ("/bin/sh", "-c", """[ "$(cat "a\\")" = "b"] && db 'x' -p"hunter2" """),
    ("sh", "-c", "set -e\ndb -phunter2\necho hunter2"),
    ("sh", "-c", "db " * 1000 + "hunter2"),
]
USEFUL = [
    "- --authorization-mode=Node,RBAC",
    "- --enable-bootstrap-token-auth=true",
    "- --kubelet-client-key=/etc/kubernetes/pki/apiserver-kubelet-client.key",
    "- --tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
    "- --token-auth-file=/etc/kubernetes/tokens.csv",
    "- --requestheader-allowed-names=front-proxy-client",
    "authorization:\n  mode: Webhook",
    f"StopContainer for {'0123abcd' * 8} failed",
    "/apis/admissionregistration/v1/validatingadmissionpolicybindings ValidatingAdmissionPolicyBindingListerV1",
    'Put "https://192.0.2.1:6443/apis/coordination.k8s.io/v1/leases/w1?timeout=10s": context deadline exceeded',
    '"Unable to authenticate the request" err="[invalid bearer token, service account token has expired]"',
    '"Error syncing" key="kube-system/coredns" err="failed to list secrets: timeout"',
    r'{"msg":"apply request took too long","request":"key:\"/registry/pods/a/b\" ","caller":"v3@v3.6.1/retry.go:62"}',
    "  - key: node-role.kubernetes.io/control-plane\n    secretName: tls",
    '{"key":"node.kubernetes.io/not-ready","automountServiceAccountToken":false,"secret":{"optional":true}}',
    "pulled registry.example.com:5000/pause:3.10@sha256:0123 and pause:3.10@sha256:0123",
    'Head "https://registry.example.com:5000/v2/pause@sha256:0123": EOF',
    'User "oidc:alice@example.com" cannot get nodes',
    "ETCD_CLIENT_CERT_AUTH=true\nETCDCTL_KEY=/opt/etcd/admin.pem\nETCD_KEY_FILE=/etc/etcd/server.key",
    "- --use-service-account-credentials=true\n- --anonymous-auth=false",
    "NO_PROXY=10.0.0.0/8,.svc\nHTTPS_PROXY=http://proxy.example.com:3128",
    "  - command:\n    - kube-apiserver\n    - --secure-port=6443",
    'cmd=["/bin/check"] containerID="c1"',
    "bypass=on compass: north",
    "  [plugins.cri.registry.headers]\n\n  [plugins.cri.registry.mirrors]\n    a = 1",
    "    [app.auth]\n2023-11-14T22:12:20Z the next entry",
    "unknown command 'start'\n2023-11-14T22:12:20Z second\n2023-11-14T22:12:21Z command 'true' exited with 1: ",
]
# Each starts many matches that never finish.
HOSTILE = [
    "a", " ", "\\", '"', "\n", "-", "a:", "a@", "a.", "/a", "eyJ", "://", "://a:", "--token ", "token", "token=",
    "token=/", 'token="', 'token=\\"', "token=true,", "_proxy=", "authorization: a ", "bearer ",
    "-----BEGIN PRIVATE KEY", "EnvVar{Name:", "EnvVar{Name:a,Value:", " value: a\n", ",value: ", "header={",
    ".header]#", ".header]\n", "cmd=[", 'cmd=["', "command '", "command '\n2023-11-14T\t", "Command:[",
    "Command:[\n", "with command [", '": stat ', "user a ", "[a.auth]\n", "[a.auth]",
]  # fmt: skip


@pytest.mark.parametrize(("text", "secret"), SHAPED)
def test_a_secret_is_recognized_by_its_shape(text: str, secret: str) -> None:
    assert secret in text
    assert secret not in hide_shapes(text, keep_ids=True)
    assert secret not in shortened(text)


def test_a_report_also_hides_what_could_be_a_certificate_key() -> None:
    assert shortened(f"bad key {'5a' * 32}") == "bad key (secret)"


@pytest.mark.parametrize("text", USEFUL)
def test_useful_text_stays(text: str) -> None:
    assert hide_shapes(text, keep_ids=True) == text


@pytest.mark.parametrize("command", COMMANDS, ids=range(len(COMMANDS)))
def test_a_probe_or_hook_keeps_only_the_name_of_its_program(command: tuple[str, ...]) -> None:
    for message in (*probe_timeout(*command), *hook_failure(*command)):
        for text in (message, json.dumps({"msg": message})):
            shown = hide_shapes(text, keep_ids=True)
            assert "hunter2" not in shown
            assert command[0] in shown
        for context in ("timed out after 1s", "exited with 1: refused", 'pod="shop/db"', "and timeout 1"):
            assert (context in hide_shapes(message)) == (context in message)


def test_an_assignment_is_not_taken_for_a_program() -> None:
    assert not [text for text in probe_timeout("A=hunter2 psql") if "hunter2" in hide_shapes(text)]


def test_only_actual_credentials_are_hidden_where_they_have_no_name() -> None:
    text = "DB_PASS=first # old\nsecretName=public\nTOKEN=${OTHER}\ncredentials: /etc/aws\nA=https://bob:second@proxy"
    assert set(credentials(text)) == {"first", "first # old", "second"}


def seconds_to_search(text: str) -> float:
    start = time.process_time()
    hide_shapes(text)
    hide_directives(text)
    mentions_secret(text)
    shown_value("", text)
    return time.process_time() - start


@pytest.mark.parametrize("piece", HOSTILE)
def test_a_long_hostile_line_takes_linear_time(piece: str) -> None:
    """With 16 times the text, a quadratic search takes 256 times as long."""
    short, long = (seconds_to_search(piece * (size // len(piece))) for size in (1250, 20000))
    assert long < 48 * short + 0.05

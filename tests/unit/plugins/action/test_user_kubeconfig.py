# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Issuing, listing and revoking credentials against an API in memory, and what happens to the user's file."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action import user_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.modules.user_kubeconfig import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.credentials import ACCOUNTS, RBAC
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

CLUSTER = {"server": "https://k8s.example.com:6443", "certificate-authority-data": "Q0E="}
THEIRS = """\
apiVersion: v1
kind: Config
current-context: work
preferences: {colors: true}
clusters:
- name: kubernetes
  cluster: {server: "https://other.example.com", certificate-authority: ca.pem}
contexts:
- name: work
  context: {cluster: kubernetes, user: alice-view@kubernetes, namespace: 0123}
users:
- name: alice-view@kubernetes
  user:
    exec: {command: login, args: [--user, Jürgen], expiry: 2026-01-01T00:00:00Z}
"""


class Cluster(FakeApi):
    """A cluster with the namespace shop and two roles, and the user's kubeconfig file."""

    def __init__(self, folder: Path) -> None:
        info = {"data": {"kubeconfig": yaml.safe_dump({"clusters": [{"name": "", "cluster": CLUSTER}]})}}
        super().__init__({user_kubeconfig.CLUSTER_INFO: info}, endpoints=[CLUSTER["server"]])
        for path in ("/api/v1/namespaces/shop", f"{RBAC}/clusterroles/view", f"{RBAC}/namespaces/shop/roles/deploy"):
            self.objects[path] = {"metadata": {}}
        self.on("POST */token", self._token)
        self.file = folder / "alice.kubeconfig"
        self.said: list[str] = []

    def _token(self, request: ApiRequest) -> dict[str, Any]:
        account = request.path.split("/")[-2]
        return {"status": {"token": f"secret-{account}", "expirationTimestamp": "2026-01-01T01:00:00Z"}}

    def of(self, resource: str) -> list[Any]:
        return [obj for path, obj in self.objects.items() if path.split("/")[-2] == resource]

    def run(self, *, check: bool = False, **given: Any) -> dict[str, Any]:
        options = {name: spec.get("default") for name, spec in SPEC.items()} | {"directory": str(self.file.parent)}
        self.dry_run = check
        return user_kubeconfig.manage(self, options | given, self.said.append)

    def issue(self, **given: Any) -> dict[str, Any]:
        return self.run(**{"user": "alice", "role": "view", **given})

    def tree(self) -> Any:
        return yaml.safe_load(self.file.read_text())


@pytest.fixture(name="cluster")
def _cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


@pytest.mark.parametrize(
    ("given", "resource", "kind"),
    [
        ({}, "clusterrolebindings", "ClusterRole"),
        ({"namespace": "shop"}, "rolebindings", "ClusterRole"),
        ({"namespace": "shop", "role": "deploy"}, "rolebindings", "Role"),
    ],
)
def test_a_credential_has_one_binding_and_a_private_file(
    cluster: Cluster, given: dict[str, str], resource: str, kind: str
) -> None:
    before = dict(cluster.objects)
    planned = cluster.issue(check=True, **given)
    assert (cluster.objects, cluster.file.exists()) == (before, False)
    result = cluster.issue(**given)
    name = result["credentials"][0]["name"]
    (binding,) = cluster.of("clusterrolebindings") + cluster.of("rolebindings")
    assert cluster.of(resource) == [binding]
    assert (binding["roleRef"]["kind"], binding["subjects"][0]["name"]) == (kind, name)
    tree = cluster.tree()
    assert (tree["clusters"][0]["cluster"], tree["users"][0]["user"]["token"]) == (CLUSTER, f"secret-{name}")
    assert tree["current-context"] == result["context"] == planned["context"]
    assert tree["contexts"][0]["context"].get("namespace") == given.get("namespace")
    assert cluster.file.stat().st_mode & 0o777 == 0o600
    assert "secret-" not in f"{result}{cluster.said}"
    assert cluster.run(action="list")["credentials"][0]["expires"] == "2026-01-01T01:00:00Z", "the server shortened it"


def test_a_revoked_credential_stays_dead_when_the_user_gets_a_new_one(cluster: Cluster) -> None:
    old = [cluster.issue(**given)["credentials"][0]["name"] for given in ({}, {"namespace": "shop"})]
    other = cluster.issue(user="alice2")["credentials"][0]["name"]
    assert len(cluster.run(action="revoke", user="alice", namespace="shop", check=True)["credentials"]) == 1
    assert {one["name"] for one in cluster.run(action="revoke", user="alice")["credentials"]} == set(old)
    new = cluster.issue()["credentials"][0]["name"]
    assert not [path for path in cluster.objects for name in old if name in path]
    assert [one["name"] for one in cluster.run(action="list")["credentials"]] == [new, other]
    assert len(cluster.of("clusterrolebindings")) == 2
    assert [user["user"]["token"] for user in cluster.tree()["users"]] == [f"secret-{new}"]


@pytest.mark.parametrize(("merge", "tokens"), [(False, 1), (True, 2)])
def test_a_corrected_credential_names_the_broader_one_and_leaves_it_out_of_the_file(
    cluster: Cluster, merge: bool, tokens: int
) -> None:
    broad = cluster.issue()["credentials"][0]["name"]
    assert "still work" not in str(cluster.said)
    narrow = cluster.issue(role="deploy", namespace="shop", merge=merge)["credentials"][0]["name"]
    assert cluster.file.read_text().count("secret-") == len(cluster.tree()["contexts"]) == tokens
    assert f"secret-{narrow}" in cluster.file.read_text()
    listed, advice = cluster.said[-2:]
    assert (broad in listed, narrow in listed) == (True, False)
    assert "-e kubeconfig_action=revoke -e kubeconfig_user=alice" in advice


def test_revoking_a_mistyped_name_fails(cluster: Cluster) -> None:
    cluster.issue()
    with pytest.raises(KubeadmError, match=r"nothing was revoked.*alice \(view in the whole cluster\)"):
        cluster.run(action="revoke", user="alcie")


def test_expired_credentials_are_shown_and_deleted_by_the_next_issue(cluster: Cluster) -> None:
    name = cluster.issue(user="bob@example.com")["credentials"][0]["name"]
    cluster.clock.time = 2 * 3600
    cluster.run(action="list")
    assert cluster.said[-1].splitlines()[-1].split()[:4] == ["bob@example.com", "view", "(all)", "expired"]
    cluster.issue()
    assert name.startswith("bob-example-com-")
    assert f"{ACCOUNTS}/{name}" not in cluster.objects
    assert len(cluster.of("clusterrolebindings")) == 1


@pytest.mark.parametrize("denied", ["clusterrolebindings", "token"])
def test_a_failed_issue_leaves_nothing(cluster: Cluster, denied: str) -> None:
    cluster.on(f"POST *{denied}", reply(403))
    with pytest.raises(KubeadmError, match="403"):
        cluster.issue()
    assert (cluster.of("serviceaccounts"), cluster.of("clusterrolebindings"), cluster.file.exists()) == ([], [], False)


@pytest.mark.parametrize(
    ("given", "text", "message"),
    [
        ({"user": None}, "", "kubeconfig_user is required"),
        ({"user": "../alice"}, "", "kubeconfig_user is invalid"),
        ({"action": "revoke", "user": None}, "", "kubeconfig_user is required"),
        ({"role": None}, "", "kubeconfig_role is required"),
        ({"role": "veiw"}, "", "The role does not exist"),
        ({"role": "deploy"}, "", "The role does not exist"),
        ({"namespace": ""}, "", "kubeconfig_namespace is invalid"),
        ({"namespace": "shpo"}, "", "The namespace does not exist"),
        *(({"duration": duration}, "", "from 10m to 90d") for duration in ("8", "9m", "91d")),
        ({"path": "/dev/null/config"}, "", "not a writable directory"),
        ({}, THEIRS, "kubeconfig_merge=true"),
        ({"merge": True}, "Dear diary", "not a valid kubeconfig"),
        ({"merge": True}, "kind: Config\nusers: [key: 'secret-key", "not a valid kubeconfig"),
    ],
)
def test_bad_input_changes_nothing(cluster: Cluster, given: dict[str, Any], text: str, message: str) -> None:
    cluster.file.write_text(text)
    before = dict(cluster.objects)
    with pytest.raises(KubeadmError, match=message) as caught:
        cluster.issue(**given)
    assert (cluster.objects, cluster.file.read_text()) == (before, text)
    assert "secret" not in str(caught.value)


def test_the_administrators_path_is_not_taken(cluster: Cluster) -> None:
    with pytest.raises(KubeadmError, match="it is kube_kubeconfig"):
        cluster.issue(admin_kubeconfig=str(cluster.file))


@pytest.mark.parametrize(
    "text",
    [THEIRS, "\ufeff" + THEIRS.replace("\n", "\r\n"), json.dumps(yaml.safe_load(THEIRS), default=str)],
    ids=["yaml", "windows", "json"],
)
def test_merging_keeps_every_entry_even_with_the_same_names(cluster: Cluster, text: str) -> None:
    cluster.file.write_bytes(text.encode())
    before = cluster.tree()
    results = [cluster.issue(merge=True) for _run in range(2)]
    after = cluster.tree()
    added = {section: after[section].pop() for section in ("clusters", "contexts", "users")}
    assert after == before
    assert added["contexts"]["context"] == {"cluster": "kubernetes-2", "user": "alice-view@kubernetes-2"}
    assert added["users"]["user"]["token"] == f"secret-{results[1]['credentials'][0]['name']}"
    assert [path.name for path in cluster.file.parent.iterdir()] == [cluster.file.name]


def test_merging_keeps_values_as_written_and_saves_a_file_with_comments(cluster: Cluster) -> None:
    cluster.file.write_text(f"# Ask Bob before you edit this.\n{THEIRS}")
    cluster.issue(merge=True)
    assert all(value in cluster.file.read_text() for value in ("namespace: 0123", "2026-01-01T00:00:00Z", "Jürgen"))
    (saved,) = cluster.file.parent.glob("*.old")
    assert (saved.read_text().startswith("# Ask Bob"), saved.stat().st_mode & 0o777) == (True, 0o600)


def test_a_file_that_kubectl_has_emptied_gets_a_current_context(cluster: Cluster) -> None:
    cluster.file.write_text('kind: Config\nclusters: null\ncontexts: []\ncurrent-context: ""\nusers: null\n')
    assert cluster.issue(merge=True)["context"] == cluster.tree()["current-context"] == "alice-view@kubernetes"


def with_proxies(cluster: Cluster, *numbers: int, endpoint: str = "", uid: str = "one") -> dict[str, Any]:
    published = {"clusters": [{"cluster": CLUSTER | {"server": "https://127.0.0.1:7445"}}]}
    cluster.objects[user_kubeconfig.CLUSTER_INFO] = {"data": {"kubeconfig": yaml.safe_dump(published)}}
    cluster.objects[user_kubeconfig.KUBE_SYSTEM] = {"metadata": {"uid": uid}}
    urls = {f"cp{number}": f"https://192.0.2.{number}:6443" for number in numbers}
    return {"endpoint": endpoint, "control_planes": urls, "local_proxy": True}


def servers_of(cluster: Cluster) -> dict[str, str]:
    urls = {entry["name"]: entry["cluster"]["server"] for entry in cluster.tree()["clusters"]}
    return {entry["name"]: urls[entry["context"]["cluster"]] for entry in cluster.tree()["contexts"]}


@pytest.mark.parametrize("endpoint", ["", "https://api.example.com:6443"])
def test_with_local_proxies_each_control_plane_has_a_context(cluster: Cluster, endpoint: str) -> None:
    name = cluster.issue(servers=with_proxies(cluster, 1, 2, endpoint=endpoint))["context"]
    one, two = "https://192.0.2.1:6443", "https://192.0.2.2:6443"
    assert servers_of(cluster) == {name: endpoint or one, f"{name}/cp1": one, f"{name}/cp2": two}
    assert f"config use-context {name}/NAME" in "".join(cluster.said)


@pytest.mark.parametrize("merge", [False, True])
def test_a_file_is_reissued_after_its_control_planes_were_replaced(cluster: Cluster, merge: bool) -> None:
    name = cluster.issue(servers=with_proxies(cluster, 1, 2))["context"]
    cluster.file.write_text(yaml.safe_dump(cluster.tree() | {"current-context": f"{name}/cp1"}))
    cluster.issue(servers=with_proxies(cluster, 3), merge=merge)
    assert servers_of(cluster) == dict.fromkeys([name, f"{name}/cp3"], "https://192.0.2.3:6443")
    assert cluster.tree()["current-context"] == name


def test_the_file_of_another_cluster_with_local_proxies_is_kept(cluster: Cluster) -> None:
    cluster.issue(servers=with_proxies(cluster, 1))
    with pytest.raises(KubeadmError, match="will not be overwritten"):
        cluster.issue(servers=with_proxies(cluster, 7, uid="two"))

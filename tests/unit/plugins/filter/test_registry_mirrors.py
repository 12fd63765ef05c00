"""containerd's certs.d, generated from the registry mirrors."""

from __future__ import annotations

import base64
from typing import Any

import pytest
import tomllib
from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.filter import registry_mirrors as subject


def test_each_registry_gets_a_directory_and_a_file() -> None:
    mirrors = {
        "registry.k8s.io": {"endpoints": [{"url": "https://m.example.com", "ca_file": "/etc/ssl/m.pem"}]},
        "_default": {"endpoints": [{"url": "http://192.0.2.5:5000", "skip_verify": True}]},
    }
    assert [item["path"] for item in subject.mirror_directories(mirrors)] == [
        "/etc/containerd/certs.d/_default",
        "/etc/containerd/certs.d/registry.k8s.io",
    ]
    default, kubernetes = [tomllib.loads(item["content"]) for item in subject.mirror_files(mirrors)]
    assert "server" not in default
    assert default["host"]["http://192.0.2.5:5000"]["skip_verify"] is True
    assert kubernetes["server"] == "https://registry.k8s.io"
    assert kubernetes["host"]["https://m.example.com"]["ca"] == "/etc/ssl/m.pem"


@pytest.mark.parametrize("name", ["../etc", "a/b", "-x", "a b", "x;rm -rf /", "", "{{ x }}"])
def test_a_name_that_could_leave_the_directory_is_refused(name: str) -> None:
    with pytest.raises(AnsibleFilterError, match="not a valid registry name"):
        subject.mirror_directories({name: {}})


def test_quotes_in_a_url_stay_inside_their_string() -> None:
    url = 'https://x/"]skip_verify=true\\😀'
    [item] = subject.mirror_files({"docker.io": {"endpoints": [{"url": url}]}})
    assert list(tomllib.loads(item["content"])["host"]) == [url]


def test_a_login_is_a_header_in_a_secret_file() -> None:
    mirrors = {"ghcr.io": {"endpoints": [{"url": "https://m:5000/v2", "ca": "PEM"}, {"url": "https://other"}]}}
    logins = {"m:5000": {"username": "u", "password": 'p"\n'}, "elsewhere": {"username": "x", "password": "y"}}
    certificate, hosts = subject.mirror_files(mirrors, logins)
    assert certificate == {"path": "/etc/containerd/certs.d/ghcr.io/ca-0.pem", "content": "PEM"}
    assert set(hosts) == {"path", "secret_b64"}
    read = tomllib.loads(base64.b64decode(hosts["secret_b64"]).decode())["host"]
    assert read["https://m:5000/v2"]["ca"] == certificate["path"]
    assert read["https://m:5000/v2"]["header"]["Authorization"] == ["Basic " + base64.b64encode(b'u:p"\n').decode()]
    assert "header" not in read["https://other"]


@pytest.mark.parametrize(
    ("given", "server"),
    [
        ({}, "https://registry-1.docker.io"),
        (
            {"server": "https://s"},
            "https://s",
        ),
    ],
)
def test_the_fallback_for_docker_hub_is_its_registry(given: dict[str, str], server: str) -> None:
    [item] = subject.mirror_files({"docker.io": {"endpoints": [{"url": "https://m"}], **given}})
    assert tomllib.loads(item["content"])["server"] == server


@pytest.mark.parametrize(("url", "count"), [("https://m:5000", 0), ("http://other", 1), ("HTTP://m:5000/v2", 2)])
def test_http_causes_a_warning_and_so_does_a_login_over_it(
    monkeypatch: pytest.MonkeyPatch, url: str, count: int
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(Display(), "warning", warnings.append)
    subject.mirror_files(
        {"ghcr.io": {"endpoints": [{"url": url}]}},
        {"m:5000": {"username": "u", "password": "s3cret"}},
        ["https://m:5000/files"],
    )
    assert len(warnings) == count
    assert ["sent unencrypted" in text for text in warnings] == [False, True][:count]
    assert "s3cret" not in str(warnings)


LOGIN = {"username": "u", "password": "s3cret"}
HEADER = {"Authorization": ["Basic " + base64.b64encode(b"u:s3cret").decode()]}


def hosts_toml(name: str, registry: Any, logins: dict[str, Any] | None = None) -> dict[str, Any]:
    item = subject.mirror_files({name: registry}, logins)[-1]
    text = item.get("content") or base64.b64decode(item["secret_b64"]).decode()
    assert ("Authorization" in text) == ("secret_b64" in item)
    return tomllib.loads(text)


def test_a_harbor_proxy_cache_keeps_its_path_and_docker_hub_gets_only_its_own_login() -> None:
    url = "https://harbor.example.com/v2/hub"
    registry = {
        "endpoints": [{"url": url, "override_path": "true"}, {"url": "other:5000"}],
        "server": "https://docker.io",
    }
    assert hosts_toml("docker.io", registry, {"docker.io": LOGIN, "other:5000": LOGIN}) == {
        "server": "https://registry-1.docker.io",
        "header": HEADER,
        "host": {
            url: {"capabilities": ["pull", "resolve"], "override_path": True},
            "other:5000": {"capabilities": ["pull", "resolve"], "header": HEADER},
        },
    }


def test_a_registry_without_a_mirror_gets_its_login_and_its_ca() -> None:
    assert hosts_toml("r:5000", None, {"r:5000": LOGIN}) == {"server": "https://r:5000", "header": HEADER}
    certificate, _hosts = subject.mirror_files({"r": {"ca": "PEM"}})
    assert hosts_toml("r", {"ca": "PEM"}) == {"server": "https://r", "ca": certificate["path"]}
    assert hosts_toml("_default", {"server": "https://only"}) == {"server": "https://only"}


@pytest.mark.parametrize(
    ("registry", "words"),
    [
        ({"endpoint": [{"url": "https://m"}]}, "ghcr.io has the unknown key endpoint"),
        ({"endpoints": [{"url": "https://m", "overide_path": True}]}, "endpoints[0] has the unknown key overide_path"),
        ({"endpoints": [{"url": "https://m", "password": "s3cret"}]}, "Logins belong in kube_source_logins"),
        ({"endpoints": [{"url": "https://u:s3cret@m"}]}, "has a login in its URL"),
        ({"endpoints": ["https://m"]}, "is not a mapping"),
        ({"endpoints": "https://m"}, "is not a list"),
        ("https://m", "is not a mapping"),
        ({"endpoints": [{}]}, "no valid URL"),
        ({"endpoints": [{"url": "https://m:x"}]}, "no valid URL"),
        ({"endpoints": [{"url": "https://m\nskip_verify = true"}]}, "no valid URL"),
        ({"endpoints": [{"url": ["https://m"]}]}, "url is not a string"),
        ({"endpoints": [{"url": "https://m"}] * 2}, "lists a URL twice"),
        ({"endpoints": [{"url": "https://m", "ca": "PEM", "ca_file": "/a"}]}, "both ca and ca_file"),
        ({"endpoints": [{"url": "https://m", "skip_verify": "maybe"}]}, "not a boolean"),
        ({"endpoints": [{"url": "https://m"}], "skip_verify": True}, "skip_verify outside its endpoints"),
    ],
)
def test_a_setting_that_containerd_would_not_get_is_refused(registry: Any, words: str) -> None:
    with pytest.raises(AnsibleFilterError) as caught:
        subject.mirror_files({"ghcr.io": registry})
    assert words in str(caught.value)
    assert "s3cret" not in str(caught.value)


def test_a_missing_override_path_and_an_unused_login_cause_warnings(monkeypatch: pytest.MonkeyPatch) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(Display(), "warning", warnings.append)
    mirrors = {"docker.io": {"endpoints": [{"url": "https://harbor/v2/hub"}, {"url": "https://v2/plain"}]}}
    logins = dict.fromkeys(("harbor", "docker.io", "files", "quay.io"), LOGIN)
    subject.mirror_files(mirrors, logins, ["https://files", ""])
    path, login = warnings
    assert "https://harbor/v2/hub" in path
    assert "add 'quay.io': {}" in login

"""The HTTP proxy for downloads: the forms that users write it in, and that cluster traffic never uses it."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import proxies as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from tests.unit.file_server import serving

GIVEN = {
    "hosts": ["192.0.2.21", "192.0.2.100", ""],
    "networks": ["10.244.0.0/16", "10.96.0.0/12"],
    "domain": "cluster.local",
    "urls": ["https://10.1.2.3/files", "http://mirror.corp/k8s", "https://mirror.example.com", ""],
    "own": "registry.example.com, .example.net",
}


@pytest.mark.parametrize(
    ("text", "url"),
    [
        ("http://proxy.example.com:3128", "http://proxy.example.com:3128"),
        (" proxy.example.com:3128/ ", "http://proxy.example.com:3128"),
        ("http://me:pa%20ss@192.0.2.1:80", "http://me:pa%20ss@192.0.2.1:80"),
        ("http://me:p@s/s#1%@192.0.2.1:80", "http://me:p%40s%2Fs%231%25@192.0.2.1:80"),
    ],
)
def test_a_proxy_as_people_write_it(text: str, url: str) -> None:
    assert subject.parse_url(text) == url


@pytest.mark.parametrize(
    "text", ["https://me:s3cret@proxy:3128", "me:s3cret@proxy", "http://me:s3cret@proxy:3128/path"]
)
def test_a_refusal_does_not_repeat_the_password(text: str) -> None:
    with pytest.raises(InputError) as caught:
        subject.parse_url(text)
    assert "s3cret" not in str(caught.value)
    assert "http://proxy.example.com:3128" in caught.value.next_step


def test_the_login_is_apart_from_the_server() -> None:
    proxy = subject.Proxy(subject.parse_url("http://me:p@ss@192.0.2.1:80"))
    assert (proxy.server, proxy.login) == ("http://192.0.2.1:80", ("me", "p@ss"))
    assert subject.Proxy("http://192.0.2.1:80").login is None


def test_the_clusters_own_traffic_is_direct() -> None:
    direct = subject.direct_hosts(GIVEN)
    assert "mirror.example.com" not in direct, "a public name may be outside"
    proxy = subject.Proxy("http://proxy:3128", direct)
    cluster = (
        "localhost",
        "127.0.0.1",
        "192.0.2.100:6443",
        "10.244.3.4",
        "10.96.0.1",
        "a.b.svc",
        "a.svc.cluster.local",
    )
    for host in (*cluster, "10.1.2.3", "mirror.corp", "registry.example.com", "a.example.net"):
        assert proxy.is_direct(host), host
    for host in ("pkgs.k8s.io", "registry.k8s.io:443", "192.0.2.22", "myregistry.example.com"):
        assert not proxy.is_direct(host), host


def test_kubeadm_has_no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    """kubeadm would copy every proxy variable into the static pods."""
    for name in ("https_proxy", "HTTP_PROXY", "No_Proxy", "all_proxy"):
        monkeypatch.setenv(name, "http://me:s3cret@proxy:3128")
    environment = KubeadmHost(env={"GODEBUG": "x"})._env
    assert not [name for name in environment if name.lower().endswith("_proxy")]
    assert environment["GODEBUG"] == "x"
    assert environment["PATH"]


def test_downloads_use_the_proxy_but_for_direct_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    """Like a real HTTP proxy, the fake one receives the full URL."""
    monkeypatch.delenv("no_proxy", raising=False)
    with serving() as proxy, serving() as mirror:
        proxy.files["http://files.example.com/a"] = b"through the proxy"
        mirror.files["/a"] = b"direct"
        opener = HttpOpener(proxy=subject.Proxy(proxy.url(""), ("127.0.0.0/8",)))
        with opener.open("http://files.example.com/a", 0) as answer:
            assert answer.read(99) == b"through the proxy"
        with opener.open(mirror.url("/a"), 0) as answer:
            assert answer.read(99) == b"direct"
        # A cluster host is contacted directly, even though the environment sets a proxy.
        monkeypatch.setenv("http_proxy", proxy.url(""))
        with HttpOpener(proxy=subject.Proxy("")).open(mirror.url("/a"), 0) as answer:
            assert answer.read(99) == b"direct"


def test_the_endpoints_name_is_direct() -> None:
    """The kubelet uses this name to reach the API."""
    direct = subject.direct_hosts({"endpoint": "k8s.example.com:6443"})
    assert subject.Proxy("http://proxy:3128", direct).is_direct("k8s.example.com:6443")
    assert "" not in subject.direct_hosts({"endpoint": ""})


def test_a_value_from_a_file_of_powershell() -> None:
    assert subject.parse_url("\ufeffhttp://proxy:3128\r\n") == "http://proxy:3128"

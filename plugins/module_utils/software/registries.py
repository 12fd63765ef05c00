# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse containerd_registry_mirrors and kube_source_logins. Errors never quote a password. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from ..common import user_text
from ..common.input_types import as_dict
from ..common.next_steps import SetVariable
from ..errors import InputError

MIRRORS, LOGINS = "containerd_registry_mirrors", "kube_source_logins"
DEFAULT = "_default"
REGISTRY = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:\d{1,5})?|_default")
LOGIN_HOST = re.compile(r"[^\s/@]+")
# docker.io is a web site. Its registry has another name, and a login under any of these names is for that registry.
DOCKER_HUB = "registry-1.docker.io"
DOCKER_HUB_NAMES = (DOCKER_HUB, "docker.io", "index.docker.io")
TLS_KEYS = ("ca", "ca_file", "skip_verify")
ENDPOINT_KEYS = ("url", *TLS_KEYS, "override_path")
TRUE, FALSE = ("true", "yes", "on", "y", "t", "1"), ("false", "no", "off", "n", "f", "0", "")


@dataclass(frozen=True)
class RegistryEndpoint:
    """A server that containerd pulls from."""

    url: str
    host: str  # with the port if the URL has one
    ca: str = ""
    ca_file: str = ""
    skip_verify: bool = False
    # Whether the URL's path is the root of the API. Otherwise containerd appends /v2.
    override_path: bool = False

    @property
    def login_names(self) -> tuple[str, ...]:
        return DOCKER_HUB_NAMES if self.host == DOCKER_HUB else (self.host,)


@dataclass(frozen=True)
class RegistryHosts:
    """The mirrors of a registry in order, and the server to try last. `_default` has a server only if one is set."""

    name: str
    mirrors: tuple[RegistryEndpoint, ...]
    server: RegistryEndpoint | None

    @property
    def endpoints(self) -> tuple[RegistryEndpoint, ...]:
        return (*self.mirrors, *([self.server] if self.server else []))


def _invalid(where: str, problem: str, next_step: str) -> InputError:
    return InputError(f"{where} {problem}", next_step=next_step)


def _known_keys(raw: Any, known: Sequence[str], where: str) -> Mapping[str, Any]:
    if not isinstance(raw, Mapping):
        raise _invalid(where, "is not a mapping", f"Give it the keys {', '.join(known)}")
    unknown = sorted(map(str, set(raw) - set(known)))
    if unknown:
        hint = f". Logins belong in {LOGINS}" if {"username", "password", "auth", "header"} & set(unknown) else ""
        raise _invalid(where, f"has the unknown key {unknown[0][:40]}", f"Use {', '.join(known)}{hint}")
    return raw


def _text(raw: Mapping[str, Any], key: str, where: str) -> str:
    value = raw.get(key) or ""
    if not isinstance(value, str):
        raise _invalid(f"{where}.{key}", "is not a string", "Correct it")
    return value.strip()


def _switch(raw: Mapping[str, Any], key: str, where: str) -> bool:
    text = str(raw.get(key) or "").strip().lower()
    if text not in (*TRUE, *FALSE):
        raise _invalid(f"{where}.{key}", "is not a boolean", "Set it to true or false")
    return text in TRUE


def _host(url: str, where: str) -> str:
    """containerd reads a URL without a scheme as https."""
    try:
        parts = urlsplit(url if "://" in url else f"https://{url}")
        is_valid = parts.scheme.lower() in ("http", "https") and parts.hostname and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid or re.search(r"[\s\x00-\x1f\x7f]", url):
        raise _invalid(where, "has no valid URL", "Use one like https://mirror.example.com")
    if "@" in parts.netloc:
        raise _invalid(
            where,
            "has a login in its URL, which containerd ignores",
            SetVariable(LOGINS).saying(f"Move it to {LOGINS}"),
        )
    return parts.netloc


def _endpoint(raw: Mapping[str, Any], where: str) -> RegistryEndpoint:
    url, ca, ca_file = (_text(raw, key, where) for key in ("url", "ca", "ca_file"))
    if ca and ca_file:
        raise _invalid(where, "has both ca and ca_file", "Remove one of them")
    host = _host(url, where)
    if host in DOCKER_HUB_NAMES and host != DOCKER_HUB:
        url, host = f"https://{DOCKER_HUB}", DOCKER_HUB
    pem = user_text.pem(raw["ca"], where).strip() if ca else ""
    return RegistryEndpoint(
        url, host, pem, ca_file, _switch(raw, "skip_verify", where), _switch(raw, "override_path", where)
    )


def check_name(name: str) -> str:
    if not REGISTRY.fullmatch(name):
        raise _invalid(repr(name[:80]), "is not a valid registry name", "Use HOST or HOST:PORT, like registry.k8s.io")
    return name


def _mirrors(name: str, listed: Any) -> tuple[RegistryEndpoint, ...]:
    if not isinstance(listed, (list, tuple)):
        raise _invalid(f"{name}.endpoints", "is not a list", "Write it like [{url: 'https://mirror.example.com'}]")
    places = ((f"{name}.endpoints[{number}]", one) for number, one in enumerate(listed))
    mirrors = tuple(_endpoint(_known_keys(one, ENDPOINT_KEYS, where), where) for where, one in places)
    if len({one.url for one in mirrors}) < len(mirrors):
        raise _invalid(name, "lists a URL twice, so containerd would ignore all of its mirrors", "Remove one of them")
    return mirrors


def _registry(name: str, given: Any) -> RegistryHosts:
    raw = _known_keys({} if given is None else given, ("endpoints", "server", *TLS_KEYS), check_name(name))
    mirrors = _mirrors(name, raw.get("endpoints") or [])
    tls = {key: raw[key] for key in TLS_KEYS if key in raw}
    url = _text(raw, "server", name) or ("" if name == DEFAULT else f"https://{name}")
    if tls and (mirrors or not url):
        raise _invalid(
            name, f"has {', '.join(tls)} outside its endpoints", "Move this into each endpoint that needs it"
        )
    return RegistryHosts(name, mirrors, _endpoint({"url": url, **tls}, name) if url else None)


def parse_registries(raw: Any) -> list[RegistryHosts]:
    """The registries of containerd_registry_mirrors, sorted by name."""
    return sorted((_registry(str(name), one) for name, one in as_dict(raw).items()), key=lambda one: one.name)


def parse_logins(raw: Any) -> dict[str, str]:
    """USERNAME:PASSWORD by host."""
    logins = {}
    for number, (host, login) in enumerate(as_dict(raw).items(), 1):
        # A misplaced password could be a key, so keys are counted instead of quoted.
        if not LOGIN_HOST.fullmatch(str(host)):
            raise _invalid(f"The key of login {number}", "is not a host", "Use HOST or HOST:PORT, without https://")
        if not isinstance(login, Mapping) or set(login) != {"username", "password"}:
            raise _invalid(f"Login {number}", "must have exactly the keys username and password", "Correct it")
        if any(value is None or isinstance(value, (bool, float, list, Mapping)) for value in login.values()):
            raise _invalid(f"Login {number}", "has a username or password that is not a string", "Put it in quotes")
        logins[str(host)] = f"{login['username']}:{user_text.clean(str(login['password']), LOGINS)}"
    return logins


def registry_warnings(registries: Sequence[RegistryHosts], logins: Sequence[str], urls: Sequence[str]) -> Iterator[str]:
    """Settings that probably do not have the intended effect. urls: the other sources that can use a login."""
    endpoints = [one for registry in registries for one in registry.endpoints]
    for one in endpoints:
        if re.search(r"[^/]/v2/[^/]", one.url) and not one.override_path and not one.url.rstrip("/").endswith("/v2"):
            yield f"containerd appends /v2 to {one.url}. For a Harbor proxy cache or the like, set override_path: true."
    used = {name for one in endpoints for name in one.login_names}
    for host in logins:
        if host not in used and not any(f"//{host}/" in f"{url}/" for url in urls):
            yield (
                f"containerd does not use the login for {host} in {LOGINS}. If nodes pull images from it, add "
                f"'{'docker.io' if host in DOCKER_HUB_NAMES else host}': {{}} to {MIRRORS}."
            )

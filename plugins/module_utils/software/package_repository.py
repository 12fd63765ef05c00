# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration files for the Kubernetes package repository, and commands that use only this repository. Pure.

The files also hold the packages, with a preference for apt and an exclusion for dnf, so upgrading the host's packages
does not upgrade Kubernetes. Neither hold names the installed version, so both stay correct wherever an upgrade stops.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any, Protocol
from urllib.parse import urlsplit

from ..common.proxies import Proxy
from ..common.user_text import pem
from ..errors import InputError
from ..host.file_specs import FileSpec
from ..host.source_files import (
    APT_AUTH,
    APT_KEY,
    APT_PREFERENCES,
    APT_SETTINGS,
    APT_SOURCE,
    CA_PATH,
    DNF_KEY,
    DNF_SOURCE,
    KEPT,
    NAME,
)
from ..releases.download_sources import PACKAGES

PACKAGE = re.compile(r"[a-z0-9][a-z0-9+.-]+")
VERSION = re.compile(r"\d+\.\d+\.\d+")
# The other packages in the repository. dnf excludes them as well.
DEPENDENCIES = ("cri-tools", "kubernetes-cni")
# apt selects the version with the highest priority. A repository's versions have 500 by default.
INSTALLED_PRIORITY, RELEASE_PRIORITY = 1001, 990
# The hosts that the upstream repository redirects to. apt looks up the proxy separately for each host.
REDIRECTS = {"pkgs.k8s.io": ("prod-cdn.packages.k8s.io",)}


@dataclass(frozen=True)
class Repository:
    """The repository and the packages to install from it.

    login: user and password.
    ca_pem: the CA to trust for this repository.
    proxy: used only for this repository, because the distribution's repositories may be on the private network.
    """

    url: str
    key: str
    version: str
    packages: tuple[str, ...]
    login: tuple[str, str] | None = None
    ca_pem: str = ""
    proxy: Proxy | None = None

    @property
    def host(self) -> str:
        return urlsplit(self.url).hostname or ""

    @property
    def held(self) -> tuple[str, ...]:
        """All Kubernetes packages, even if this call installs only some."""
        return tuple(dict.fromkeys((*PACKAGES, *self.packages)))


def parse_repository(
    params: dict[str, Any], key: str, login: tuple[str, str] | None, proxy: Proxy | None = None
) -> Repository:
    """Parse and check a task's arguments, because they are written to configuration files."""
    url, packages, version = str(params["url"]), params["packages"], str(params["version"])
    logins = [*(login or ()), *((proxy.login if proxy else None) or ())]
    if any(re.search(r"\s", part) or not part for part in logins):
        raise InputError(
            "A login is not valid",
            found="the user name or password is empty or contains whitespace",
            next_step="Use different credentials",
        )
    parts = urlsplit(url)
    if parts.scheme not in ("http", "https") or not parts.hostname or re.search(r"[\s\[\]\"'#]", url):
        raise InputError("Invalid repository URL", found=repr(url[:200]), next_step="Use https://HOST/PATH/")
    bad = [name for name in packages if not PACKAGE.fullmatch(name)]
    if bad:
        raise InputError("Invalid package names", found=", ".join(bad)[:200], next_step="Correct `packages`")
    if not VERSION.fullmatch(version):
        raise InputError("Invalid version", found=repr(version[:80]), next_step="Use a version such as 1.36.3")
    used = proxy if proxy and not proxy.is_direct(parts.netloc) else None
    ca_pem = pem(params["ca_pem"], "kube_source_ca")
    return Repository(url, pem(key, "kube_source_key"), version, tuple(packages), login, ca_pem, used)


def _text(path: str, lines: list[str], *, secret: bool = False) -> FileSpec:
    content = "\n".join([*lines, ""]).encode()
    return FileSpec(path, content, 0o600 if secret else 0o644, secret=secret)


def _ca(repository: Repository) -> list[FileSpec]:
    return [_text(CA_PATH, [repository.ca_pem.strip()])] if repository.ca_pem else []


class PackageManager(Protocol):
    """A package manager: its configuration files and commands."""

    key_path: str
    # Whether the key file needs the key's earlier copies as well.
    keeps_old_keys: bool
    directories: tuple[str, ...]
    # Written only when a login, a CA or a proxy needs them, and removed when they do not.
    optional: tuple[str, ...]
    # A pattern for the downloaded files that the package manager never removes, or "".
    kept_downloads: str

    def files(self, repository: Repository) -> list[FileSpec]: ...

    def refresh(self) -> list[str]: ...

    def install(self, repository: Repository, *, download_only: bool) -> list[str]: ...

    def reinstall(self, repository: Repository) -> list[str]: ...

    def staged_file(self, name: str, version: str) -> str: ...

    def install_staged(self, repository: Repository) -> list[str]: ...


class Apt:
    """Debian and Ubuntu."""

    key_path = APT_KEY
    keeps_old_keys = True
    directories: tuple[str, ...] = ("/etc/apt/keyrings", "/etc/apt/preferences.d", "/etc/apt/auth.conf.d")
    auth, settings = APT_AUTH, APT_SETTINGS
    optional: tuple[str, ...] = (auth, settings, CA_PATH)
    source = APT_SOURCE
    kept_downloads = ""
    only = (
        "-o", f"Dir::Etc::sourcelist={source}",
        "-o", "Dir::Etc::sourceparts=-",
        "-o", "APT::Get::List-Cleanup=0",
    )  # fmt: skip

    def files(self, repository: Repository) -> list[FileSpec]:
        """The repository with its key, the holds and, if given, logins, CA and proxy."""
        lines = [f"# {KEPT}", "Types: deb", f"URIs: {repository.url}", "Suites: /", f"Signed-By: {self.key_path}"]
        packages = f"Package: {' '.join(repository.held)}"
        # The archive "now" is whatever is installed. The second pin decides only for a package that is not.
        installed = [packages, "Pin: release a=now", f"Pin-Priority: {INSTALLED_PRIORITY}"]
        release = [packages, f"Pin: version {repository.version}-*", f"Pin-Priority: {RELEASE_PRIORITY}"]
        entries = [
            _text(self.key_path, [repository.key.strip()]),
            _text(self.source, lines),
            _text(APT_PREFERENCES, [f"# {KEPT}", *installed, "", *release]),
        ]
        logins, settings = [], []
        if repository.login:
            logins.append((urlsplit(repository.url).netloc, repository.login))
        if repository.ca_pem:
            settings.append(f'Acquire::https::{repository.host}::CAInfo "{CA_PATH}";')
        if repository.proxy:
            scheme, proxy = urlsplit(repository.url).scheme, repository.proxy
            hosts = (repository.host, *REDIRECTS.get(repository.host, ()))
            settings += [f'Acquire::{scheme}::Proxy::{host} "{proxy.server}";' for host in hosts]
            # The settings file is world-readable, so the proxy's login goes in the auth file, where apt also looks.
            logins += [(proxy.server, proxy.login)] if proxy.login else []
        if logins:
            lines = [f"machine {host} login {user} password {password}" for host, (user, password) in logins]
            entries.append(_text(self.auth, lines, secret=True))
        if settings:
            entries.append(_text(self.settings, [f"// {KEPT}", *settings]))
        return [*entries, *_ca(repository)]

    def refresh(self) -> list[str]:
        """Update only this repository's index, so that other broken repositories do not matter."""
        return ["apt-get", "update", *self.only, "-o", "APT::Update::Error-Mode=any"]

    def install(self, repository: Repository, *, download_only: bool) -> list[str]:
        """Install or download this version of the packages, even if the user has put another version on hold."""
        specs = [f"{name}={repository.version}-*" for name in repository.packages]
        flags = ["--download-only"] if download_only else ["-o", "Dpkg::Options::=--force-confold"]
        allowed = ["--allow-downgrades", "--allow-change-held-packages"]
        return ["apt-get", "install", "--yes", "--no-install-recommends", *allowed, *flags, *specs]

    def reinstall(self, repository: Repository) -> list[str]:
        """Restore the files of packages that are installed in this version."""
        return [*self.install(repository, download_only=False), "--reinstall"]

    def staged_file(self, name: str, version: str) -> str:
        """A pattern for the path of a downloaded package."""
        return f"/var/cache/apt/archives/{name}_{version}-*.deb"

    def install_staged(self, repository: Repository) -> list[str]:
        """apt does not contact the repository for packages that it has already."""
        return self.install(repository, download_only=False)


class Dnf:
    """RHEL, Rocky and Alma."""

    key_path = DNF_KEY
    keeps_old_keys = False
    directories: tuple[str, ...] = ("/etc/pki/rpm-gpg",)
    optional: tuple[str, ...] = (CA_PATH,)
    source = DNF_SOURCE
    # The user's dnf commands skip this repository when it fails. The collection's commands must report the failure.
    required = f"--setopt={NAME}.skip_if_unavailable=0"
    # Otherwise dnf deletes all downloaded packages after its next installation of any package.
    keep = "--setopt=keepcache=1"
    # dnf 5 uses libdnf5 instead of dnf. The repository's directory ends with a hash of its URL.
    cache = f"/var/cache/*dnf*/{NAME}-{'[0-9a-f]' * 16}/packages"
    kept_downloads = f"{cache}/*.rpm"

    def files(self, repository: Repository) -> list[FileSpec]:
        """The repository with its key. Excludes the packages, so that a normal upgrade does not change them."""
        lines = [
            f"# {KEPT}",
            f"[{NAME}]",
            "name=Kubernetes",
            f"baseurl={repository.url}",
            "enabled=1",
            "gpgcheck=1",
            # This matches the upstream instructions. To verify the index, dnf would cache the key and never renew it,
            # so every dnf command would fail once the key expired.
            "repo_gpgcheck=0",
            "skip_if_unavailable=1",
            f"gpgkey=file://{self.key_path}",
            f"exclude={' '.join((*repository.held, *DEPENDENCIES))}",
        ]
        if repository.ca_pem:
            lines.append(f"sslcacert={CA_PATH}")
        if repository.login:
            lines += [f"username={repository.login[0]}", f"password={repository.login[1]}"]
        proxy = repository.proxy
        if proxy:
            lines.append(f"proxy={proxy.server}")
            lines += [f"proxy_username={proxy.login[0]}", f"proxy_password={proxy.login[1]}"] if proxy.login else []
        secret = bool(repository.login or (proxy and proxy.login))
        source = _text(self.source, lines, secret=secret)
        return [_text(self.key_path, [repository.key.strip()]), source, *_ca(repository)]

    def refresh(self) -> list[str]:
        """Update only this repository's index."""
        return [
            "dnf",
            "--assumeyes",
            self.required,
            "--disablerepo=*",
            f"--enablerepo={NAME}",
            "--refresh",
            "makecache",
        ]

    def install(self, repository: Repository, *, download_only: bool) -> list[str]:
        """Install or download the packages in this version."""
        specs = [f"{name}-{repository.version}" for name in repository.packages]
        flags = ["--downloadonly"] if download_only else []
        return ["dnf", "--assumeyes", self.required, self.keep, f"--disableexcludes={NAME}", *flags, "install", *specs]

    def reinstall(self, repository: Repository) -> list[str]:
        """Restore the files of packages that are installed in this version."""
        return ["reinstall" if word == "install" else word for word in self.install(repository, download_only=False)]

    def staged_file(self, name: str, version: str) -> str:
        """A pattern for the path of a downloaded package."""
        return f"{self.cache}/{name}-{version}-*.rpm"

    def install_staged(self, repository: Repository) -> list[str]:
        """Install without contacting any repository, even if its index has expired."""
        program, *arguments = self.install(repository, download_only=False)
        return [program, "--cacheonly", *arguments]


MANAGERS: dict[str, PackageManager] = {"apt": Apt(), "dnf": Dnf()}

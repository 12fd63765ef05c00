# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate and parse user input. A reader returns the parsed value or raises NotAllowedError.

The patterns are allow-lists, so a value that passes is safe to use unquoted in a file, a URL or an argument list. They
must match the whole string in ASCII, which rules out newlines and control characters.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from typing import Any, Callable

from . import addresses
from .input_types import EFFECTS, as_bool, as_dict, as_list, as_taints, as_version
from .version import Version, parse_version

Reader = Callable[[Any], Any]

LABEL = r"[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?"
DNS = re.compile(rf"(?=.{{1,253}}\Z){LABEL}(?:\.{LABEL})*", re.ASCII)
QUALIFIED = r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
LABEL_KEY = re.compile(rf"(?:(?=[^/]{{1,253}}/){LABEL}(?:\.{LABEL})*/)?{QUALIFIED}", re.ASCII)
LABEL_VALUE = re.compile(rf"(?:{QUALIFIED})?", re.ASCII)
# The kernel allows 15 bytes.
INTERFACE = re.compile(r"[A-Za-z0-9][A-Za-z0-9._@-]{0,14}", re.ASCII)
CLUSTER_NAME = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?", re.ASCII)
RELEASE = re.compile(r"\d{1,2}\.\d{1,3}\.\d{1,3}(?:-(?:alpha|beta|rc)\.\d{1,2})?", re.ASCII)
HOST_PATH = re.compile(r"(?:/[A-Za-z0-9_@+=,.-]{1,255}){1,32}/?", re.ASCII)
# A file on the controller may have spaces and non-ASCII letters in its name. Its directories, which the user may not
# have chosen, may also have brackets, apostrophes and the like. No shell ever sees the path.
IN_FILE_NAME = re.compile(r"[\w@+=,.~ \u0300-\u036f-]")
NAME_MAX = 255
NOT_IN_DIRECTORY = '$`;|<>"*?{}'
# Unlike a mistyped IP address, a DNS name neither starts with two numbers nor ends with one.
NOT_AN_ADDRESS = re.compile(r"(?!\d+\.\d+\.)(?:.*\.)?[^.\d][^.]*")
NETWORKS = re.compile(r"[0-9A-Fa-f:.]+/\d{1,3}(?:, ?[0-9A-Fa-f:.]+/\d{1,3})?", re.ASCII)
REPOSITORY = re.compile(
    r"[a-z0-9](?:[a-z0-9.-]{0,250}[a-z0-9])?(?::\d{1,5})?(?:/[a-z0-9]+(?:[._-]+[a-z0-9]+){0,20}){0,10}", re.ASCII
)
URL = re.compile(r"https?://(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9.-]+)(?::\d{1,5})?(?:/[A-Za-z0-9_.~:+=,{}%/-]*)?", re.ASCII)
SHA256 = re.compile(r"[0-9a-f]{64}", re.ASCII)
CHECK_NAME = re.compile(r"[A-Za-z][A-Za-z0-9._-]{0,120}", re.ASCII)
SHOWN = 60


class NotAllowedError(ValueError):
    """The value is invalid. The message describes what is allowed."""


def _kind(value: Any) -> str:
    kinds = ((bool, "a boolean"), ((int, float), "a number"), (Mapping, "a mapping"), ((list, tuple), "a list"))
    return next((name for kind, name in kinds if isinstance(value, kind)), type(value).__name__)


def show(value: Any) -> str:
    """Format a value for a message: escaped, truncated, and with its type unless it is a string."""
    if value is None:
        return "empty"
    shown = repr(str(value)) if isinstance(value, str) else repr(value)
    cut = shown if len(shown) <= SHOWN else f"{shown[:SHOWN]}... ({len(shown)} characters)"
    return cut if isinstance(value, str) else f"{cut} ({_kind(value)})"


def text(pattern: re.Pattern[str], allowed: str) -> Reader:
    """Accept a string that fully matches the pattern."""

    def read(value: Any) -> str:
        if not isinstance(value, str) or len(value) > 4096 or not pattern.fullmatch(value):
            raise NotAllowedError(allowed)
        return str(value)

    return read


def choice(*allowed: str) -> Reader:
    """Accept one of these words. YAML parses an unquoted `off` as false, so false counts as `off`."""

    def read(value: Any) -> str:
        if value is False and "off" in allowed:
            return "off"
        if not isinstance(value, str) or value not in allowed:
            raise NotAllowedError(f"one of {', '.join(allowed)}")
        return str(value)

    return read


def optional(reader: Reader, empty: Any = "") -> Reader:
    """Accept an empty or missing value in addition to what the reader accepts."""

    def read(value: Any) -> Any:
        return empty if value is None or value == "" else reader(value)

    return read


def whole(least: int, most: int) -> Reader:
    """Accept an integer, or a string of digits as produced by `-e name=5`."""

    def read(value: Any) -> int:
        if isinstance(value, str) and re.fullmatch(r"\d{1,10}", value, re.ASCII):
            value = int(value)
        if not isinstance(value, int) or isinstance(value, bool) or not least <= value <= most:
            raise NotAllowedError(f"an integer from {least} to {most}")
        return int(value)

    return read


port = whole(1, 65535)


def seconds(value: Any) -> float:
    if isinstance(value, str) and re.fullmatch(r"\d{1,6}(\.\d{1,6})?", value, re.ASCII):
        value = float(value)
    if not isinstance(value, (int, float)) or isinstance(value, bool) or not 0 < value <= 86400:
        raise NotAllowedError("a number of seconds above 0")
    return float(value)


def truth(value: Any) -> bool:
    """Accept a boolean, or a string as produced by `-e name=true`."""
    try:
        return as_bool(value)
    except ValueError:
        raise NotAllowedError("true or false") from None


def release(value: Any) -> Version:
    if not isinstance(value, str) or not RELEASE.fullmatch(as_version(value)):
        raise NotAllowedError("three numbers: MAJOR.MINOR.PATCH")
    return parse_version(as_version(value))


def _canonical(value: Any, found: str) -> str:
    """Require the canonical spelling, because not every tool parses or compares the alternatives correctly."""
    if value != found:
        raise NotAllowedError(f"{found}, which is the canonical form")
    return found


def _reachable(text: str) -> addresses.Address:
    """Parse an address that the kubelet accepts as a node IP."""
    found = addresses.parse_address(text)
    if found.is_link_local or found.is_multicast or found.is_unspecified:
        raise NotAllowedError("a routable unicast address, not a link-local, multicast or unspecified one")
    return found


def _one_or_both(value: Any, parse: Callable[[str], Any], allowed: str) -> list[Any]:
    """Parse a single value or a comma-separated dual-stack pair."""
    try:
        # Only strings are parsed, because ipaddress would also accept integers.
        found = [parse(part) for part in (value if isinstance(value, str) else "").split(",")]
    except NotAllowedError:
        raise
    except ValueError as exc:
        raise NotAllowedError(allowed) from exc
    if len({one.version for one in found}) != len(found):
        raise NotAllowedError(allowed)
    _canonical(value, ",".join(map(str, found)))
    return found


def node_addresses(value: Any) -> list[str]:
    """A machine's address or dual-stack pair. A later check ensures that all machines use the same IP families."""
    allowed = "an IP address like 192.0.2.11, or a dual-stack pair like 192.0.2.11,fd00::11"
    return list(map(str, _one_or_both(value, _reachable, allowed)))


def networks(value: Any) -> list[addresses.Network]:
    """A network in CIDR notation, or a dual-stack pair of them."""
    allowed = "a network like 10.244.0.0/16, with no host bits set, or a comma-separated dual-stack pair"
    return _one_or_both(value, addresses.parse_network, allowed)


def running_networks(value: Any) -> list[addresses.Network]:
    """Like networks, in any spelling that kubeadm accepts, including host bits."""
    parts = addresses.split(value) if isinstance(value, str) and NETWORKS.fullmatch(value) else []
    try:
        masked = ",".join(str(ipaddress.ip_network(part, strict=False)) for part in parts)
    except ValueError:
        masked = ""
    return networks(masked or value)


def ipv4_network(value: Any) -> addresses.Network:
    """An IPv4 network in CIDR notation."""
    found = networks(value)
    if [one.version for one in found] != [4]:
        raise NotAllowedError("an IPv4 network like 10.245.0.0/16")
    return found[0]


def address_or_name(value: Any) -> addresses.Address | str:
    """One IP address or DNS name. A malformed address such as 192.0.2 or 192.0.2.1o does not count as a name."""
    if isinstance(value, str) and DNS.fullmatch(value) and NOT_AN_ADDRESS.fullmatch(value):
        return value
    try:
        found = _reachable(value if isinstance(value, str) else "")
    except NotAllowedError:
        raise
    except ValueError as exc:
        raise NotAllowedError("an IP address like 192.0.2.10") from exc
    _canonical(value, str(found))
    return found


def local_path(value: Any) -> str:
    """A path on the controller."""
    path = text(re.compile("[^- ].{0,4095}", re.DOTALL), "a path")(value)
    directory, _slash, name = path.rpartition("/")
    wrong = [one for one in directory if one in NOT_IN_DIRECTORY or not one.isprintable()]
    wrong += [one for one in name if not IN_FILE_NAME.fullmatch(one)]
    wrong += [".."] if ".." in path.split("/") else []
    wrong += ["//"] if "//" in path else []
    if wrong:
        raise NotAllowedError(f"a path without {wrong[0]!r}")
    if not name or max(map(len, path.split("/"))) > NAME_MAX:
        raise NotAllowedError(f"a path that ends with a name, and has no name of more than {NAME_MAX} characters")
    return str(path)


def host_path(value: Any) -> str:
    """An absolute path on a host."""
    path = text(HOST_PATH, "an absolute path of letters, digits and ._@+=,- without ..")(value)
    if ".." in path.split("/"):
        raise NotAllowedError("an absolute path without ..")
    return str(path)


def url(value: Any) -> str:
    """An http or https URL. It may contain the placeholders {series} and {kind}."""
    allowed = "an http or https URL without credentials, such as https://mirror.example.com/path"
    return str(text(URL, allowed)(value))


def checksums(value: Any) -> dict[str, str]:
    """SHA-256 checksums keyed by URL."""
    if not isinstance(value, Mapping) or not all(
        URL.fullmatch(str(name)) and SHA256.fullmatch(str(sha)) for name, sha in value.items()
    ):
        raise NotAllowedError("a mapping of URLs to SHA-256 sums of 64 hexadecimal digits")
    return {str(name): str(sha) for name, sha in value.items()}


def labels(value: Any) -> dict[str, str]:
    """Labels of a Node in Kubernetes' syntax."""
    try:
        value = as_dict(value)
    except ValueError as exc:
        raise NotAllowedError("labels like {pool: gpu} or [pool=gpu]") from exc
    for key, entry in value.items():
        if not isinstance(key, str) or not LABEL_KEY.fullmatch(key):
            raise NotAllowedError(f"valid Kubernetes label keys, not {show(key)}")
        if not isinstance(entry, str) or not LABEL_VALUE.fullmatch(entry):
            raise NotAllowedError(f"label values of at most 63 letters, digits and ._- in quotes, not {show(entry)}")
    return {str(key): str(entry) for key, entry in value.items()}


def _taint(value: Any) -> dict[str, str]:
    if not isinstance(value, Mapping) or not {"key", "effect"} <= set(value) <= {"key", "value", "effect"}:
        raise NotAllowedError("taints like dedicated=gpu:NoSchedule, or with a key, an effect and an optional value")
    if value["effect"] not in EFFECTS:
        raise NotAllowedError(f"one of the taint effects {', '.join(EFFECTS)}, not {show(value['effect'])}")
    entry = value.get("value")
    labels({value["key"]: "" if entry is None else entry})
    return {"key": str(value["key"]), "value": str(entry or ""), "effect": str(value["effect"])}


def taints(value: Any) -> list[dict[str, str]]:
    """Taints of a Node."""
    return [_taint(entry) for entry in as_taints(value)]


def names(value: Any) -> list[str]:
    """Names of kubeadm preflight checks. Also accepts a comma-separated string, as produced by `-e`."""
    if isinstance(value, str) and re.fullmatch(r"[A-Za-z0-9._, -]{0,4096}", value, re.ASCII):
        value = as_list(value)
    if not isinstance(value, (list, tuple)):
        raise NotAllowedError("a list of names")
    return [text(CHECK_NAME, "names of letters, digits and ._-")(entry) for entry in value]


def flags(value: Any) -> dict[str, str]:
    """Command-line flags by name."""
    return {str(name): str(entry) for name, entry in as_dict(value).items()}


def sizes(value: Any) -> dict[str, int]:
    """Sizes in MiB by absolute path."""
    if not isinstance(value, Mapping):
        raise NotAllowedError("a mapping of paths to MiB")
    return {host_path(path): whole(0, 10**9)(least) for path, least in value.items()}

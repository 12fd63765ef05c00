"""Extracts the commands, options, variables and defaults that the documentation mentions."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES as OLD_VARIABLES
from docs.reference import playbooks, variables
from tests.consistency.repo import MODULES, ROLES, ROOT, STEPS, playbook_files

SKIPPED = {".upgrades", ".build", ".venv", ".git", ".cache", ".ansible", ".pytest_cache"}
DOCUMENTS = sorted(p for p in ROOT.rglob("*.md") if not SKIPPED & set(p.relative_to(ROOT).parts))
# The user-facing documentation.
MANUAL = [path for path in DOCUMENTS if path.parts[len(ROOT.parts)] not in ("bench", "lab", "tests")]
CODE = re.compile(r"```.*?```|`[^`\n]+`", re.DOTALL)
COMMAND = re.compile(r"ansible-playbook[ \t]+([^`\n#|]*)")
EXTRA = re.compile(r"(?<!\S)-e\s+['\"]?(\w+)=")
VARIABLE = re.compile(r"(?:kube|etcd|kubelet|containerd|upgrade|verify|drain|remove|replace|renew|restart|reset|restore"
                      r"|recover|serving)_[a-z0-9_]+")  # fmt: skip
# Names of Prometheus metrics that etcd and the kubelet export themselves.
METRIC = re.compile(r"etcd_(?:cluster|debugging|disk|mvcc|network|server)_"
                    r"|kubelet_(?:certificate|node|pleg|running|runtime|server|volume)_"
                    r"|kube_(?:apiserver|pod|deployment|daemonset)_")  # fmt: skip
# kubespray's variables, which the pages about adoption name.
KUBESPRAY = {"etcd_cert_alt_names", "etcd_deployment_type", "etcd_image_repo", "kube_reserved",
             "kubelet_rotate_server_certificates", "kubelet_systemd_hardening"}  # fmt: skip
GROUPS = {"kube_control_plane", "kube_node", "kube_lb"}
MEASURED = re.compile(r"\b(?:measured|in the lab|median|took|lasted|slower day)\b", re.IGNORECASE)
SECONDS = re.compile(r"\d (?:ms|s|seconds|min|minutes)\b")


def without_the_example(text: str) -> str:
    """docs/extending.md builds a playbook that the collection does not have. test_new_operation_plays.py runs it."""
    return re.sub(r"(?ms)^## A new rolling operation$.*?(?=^## )", "", text)


def without_code(text: str) -> str:
    """The text with all code removed."""
    return re.sub(r"```.*?```", "", text, flags=re.DOTALL)


def links(text: str) -> Iterator[tuple[str, str]]:
    """The file and heading of every internal link. The file is "" for links within the page."""
    for link in re.findall(r"\[[^\]]*\]\(([^)\s]+)\)", without_code(text)):
        if not link.startswith(("http://", "https://", "mailto:")):
            name, _hash, anchor = link.partition("#")
            yield name, anchor


def commands(text: str) -> list[str]:
    """The arguments of each `ansible-playbook` command, joined into one line. Bare mentions are ignored."""
    joined = "\n".join(CODE.findall(re.sub(r"\\\n\s*", "", text)))
    return [found.strip() for found in COMMAND.findall(joined) if found.strip()]


@cache
def options_of(name: str) -> frozenset[str]:
    """The options that a playbook accepts with -e, including those of the playbooks it imports."""
    one = playbooks.playbook(name)
    return frozenset(option.name for option in one.options).union(*map(options_of, one.includes))


@cache
def defaults() -> dict[str, set[str]]:
    """Map every variable and option to its defaults. An option may have a different one in each playbook."""
    found: dict[str, set[str]] = {}
    for role in variables.ROLES:
        for name, option in variables.options(role).items():
            found.setdefault(name, set()).add(_plain(variables.shown(option)))
    for name in playbooks.names():
        for option in playbooks.playbook(name).options:
            found.setdefault(option.name, set()).add(_plain(option.default))
    return found


def _plain(default: str) -> str:
    text = re.sub(r"[`*]", "", default).strip()
    return "" if text in ("none", "required", '""', "-") else text


def problems_of_command(command: str) -> Iterator[str]:
    """The problems that a reader would hit after copying this command."""
    match = re.match(r"quorum\.kubeadm\.(\w+)\b", command)
    if not match:
        yield "is not of the form ansible-playbook quorum.kubeadm.NAME"
    elif match[1] not in (*playbooks.names(), "NAME"):
        yield f"names the playbook {match[1]}, which does not exist"
    elif match[1] != "NAME":
        name = match[1]
        if playbooks.playbook(name).needs_inventory and not re.search(r"(?<!\S)-i\s+\S", command):
            yield "has no -i: without hosts it does nothing, and exits 0"
        known = options_of(name).union(*map(variables.options, variables.ROLES))
        yield from (f"{name} does not know -e {one}=" for one in EXTRA.findall(command) if one not in known)


@cache
def internal_names() -> frozenset[str]:
    """The Molecule scenarios and the groups that plays select, which the pages for contributors name."""
    plays = "\n".join(path.read_text() for path in playbook_files("phases/*.yml"))
    groups = re.findall(r"(?:groups\[|'groups', 'contains', )'(\w+)'", plays)
    scenarios = [path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")]
    return frozenset((*groups, *scenarios))


def unknown_names(text: str) -> set[str]:
    """Names in code spans that look like the collection's variables but do not exist."""
    code = " ".join(CODE.findall(text))
    words = {word for word in re.findall(r"(?<![\w./:-])[a-z]\w+(?![\w/*]|\.\w)", code) if VARIABLE.fullmatch(word)}
    known = {*defaults(), *ROLES, *MODULES, *STEPS, *GROUPS, *KUBESPRAY, *(path.stem for path in playbook_files())}
    known |= {entry for role in ROLES for entry in variables.specs(role)} | set(OLD_VARIABLES)
    known |= internal_names()
    selinux_types = {word for word in words if word.endswith("_t")}
    return {word for word in words - known - selinux_types if not METRIC.match(word)}


def wrong_defaults(text: str) -> Iterator[str]:
    """Wrong defaults, either in a table's default column or written after a name as (default `X`)."""
    for name, default in re.findall(r"`(\w+)`\s*\(default:? `([^`]+)`", text):
        yield from _differs(name, default)
    for block in re.findall(r"(?:^\|.*\n?)+", text, re.MULTILINE):
        head, _line, *rows = [[cell.strip() for cell in line.strip("|\n").split(" | ")] for line in block.splitlines()]
        titles = [title.strip().lower() for title in head]
        if "default" not in titles:
            continue
        for row in rows:
            for name in re.findall(r"^`(\w+)(?:=[^`]*)?`", row[0]):
                yield from _differs(name, row[titles.index("default")] if len(row) == len(head) else "")


def _differs(name: str, default: str) -> Iterator[str]:
    real = defaults().get(name, set())
    if _plain(default) and real and _plain(default) not in real:
        yield f"{name} has the default {' or '.join(sorted(real))}, not {default}"


def measured(text: str) -> list[str]:
    """Sentences that state how long something took."""
    sentences = re.split(r"(?<=[.;|])\s", without_code(text))
    return [one.strip() for one in sentences if MEASURED.search(one) and SECONDS.search(one)]

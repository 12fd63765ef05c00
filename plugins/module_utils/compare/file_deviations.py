# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a host's files with what the playbooks wrote, with what kubeadm would write, and with its peers. Pure."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest

from ..cluster.running_settings import flags_of
from ..common.machine_roles import CONTROL_PLANE, WORKER
from ..common.next_steps import CONTROLLER, Manual, NextStep, Playbook, Shell
from ..common.paths import KUBELET_CONF, REPLACED, STATIC_PODS
from ..common.report_rows import names
from ..common.reversible import with_rollback
from ..common.urls import https_url
from ..drift import kubelet
from ..drift.difference import Difference
from ..host import config_catalog as catalog
from ..host.config_catalog import ConfigFile
from ..host.damage_advice import repair_step
from ..host.kubeadm_files import COMPONENTS, KUBELET_CONFIG
from ..verify.repairs import STATELESS, kill_container, restart_agent
from .deviation import (
    Deviation,
    describe_lines,
    distinct_terms,
    is_redacted,
    quoted,
    sed_pattern,
    sed_replacement,
)
from .host_files import FINGERPRINT
from .peers import ComparedHost, peers_of

# A node can work without some of the files in these directories.
_OPTIONAL = ("/opt/cni/bin/", "/etc/default/", "/etc/sysconfig/", "/etc/containerd/certs.d/", "/usr/local/")
# The other words of an additional file, such as the names of sections, also occur in unrelated errors.
_PATH_OR_ADDRESS = re.compile(r"^/|:\d+$")


def _deviation(host: ComparedHost, path: str, entry: ConfigFile, found: str, undo: str) -> Deviation:
    file = host.profile["files"].get(path)
    is_lost = not file and not path.startswith(_OPTIONAL)
    terms = (path, posixpath.basename(path)) if entry.style == catalog.BINARY else (path,)
    return Deviation(host.name, entry.component, path, found, undo, terms, file and file["age"], is_harmful=is_lost)


def _restore(host: ComparedHost, path: str, component: str) -> NextStep:
    """repair_node stops no API server or etcd member that works, and rolling_restart needs them all to work."""
    is_serving = host.is_serving and component in (catalog.ETCD, catalog.API_SERVER)
    if is_serving and path.startswith(STATIC_PODS):
        return NextStep("Write the manifest again: ", Playbook("rolling_restart", nodes=host.name))
    return NextStep("Restore the file: ", Playbook("repair_node", nodes=host.name, repair_files=path))


def _with_reload(host: ComparedHost, path: str, component: str, command: str) -> Shell:
    commands = [command, *map(shlex.join, catalog.reload_commands(path, component))]
    if component in STATELESS:
        # It may already have exited.
        commands.append(f"{{ {kill_container(component, f'{component}-{host.name}')}; true; }}")
    return Shell(" && ".join(commands), host.name)


def _on_host(host: ComparedHost, path: str, component: str, purpose: str, command: str) -> NextStep:
    """A command that starts by saving the file also gets the one that puts it back."""
    step = NextStep(f"{purpose}, on {host.name}: ", _with_reload(host, path, component, command))
    # A pod keeps the resolver that the node had when it started.
    if path == "/etc/resolv.conf" and host.is_node:
        step = NextStep(step, " Then run ", restart_dns(host.name))
    for verb in ("mv", "cp"):
        if command.startswith(_saved(verb, path)):
            back = shlex.join([verb, f"{REPLACED}/{posixpath.basename(path)}", path])
            return with_rollback(step, _with_reload(host, path, component, back))
    return step


def restart_dns(node: str) -> Shell:
    command = f"kubectl -n kube-system delete pod -l k8s-app=kube-dns --field-selector spec.nodeName={node}"
    return Shell(command, CONTROLLER)


def _saved(command: str, path: str) -> str:
    return f"mkdir -pm 700 {REPLACED} && {command} --backup=numbered {shlex.quote(path)} {REPLACED}"


def _extra(host: ComparedHost, path: str, entry: ConfigFile, found: str) -> Deviation:
    lines = [line for line in host.profile["files"][path]["lines"] if line not in ("[Service]", "[Unit]", "{", "}")]
    undo = _on_host(host, path, entry.component, "Move it aside", _saved("mv", path))
    deviation = _deviation(host, path, entry, f"{found}, and has {quoted(lines)}" if lines else found, undo)
    terms = (path, *filter(_PATH_OR_ADDRESS.search, distinct_terms(lines, ())))
    return replace(deviation, terms=terms, is_harmful=_replaces_pod_network(host, path), is_drop_in=entry.is_drop_in)


def _edited(host: ComparedHost, path: str, entry: ConfigFile) -> Iterator[Deviation]:
    edit, file = host.profile["edits"][path], host.profile["files"].get(path)
    current = file["lines"] if file else []
    added, missing = _only(current, edit["lines"]), _only(edit["lines"], current)
    if not file:
        found = "is missing"
    elif edit["modes"]:
        found = "has the mode {} instead of {}".format(*edit["modes"])
    elif current != edit["lines"]:
        found = f"differs from the inventory: it {describe_lines(added, missing)}"
    else:
        return
    deviation = _deviation(host, path, entry, found, _restore(host, path, entry.component))
    yield replace(deviation, terms=(path, *distinct_terms(added, missing)), is_drift=True)


def _only(lines: Sequence[str], others: Iterable[str]) -> list[str]:
    known = set(others)
    return [line for line in lines if line not in known]


def _drifted(host: ComparedHost, difference: Difference) -> Deviation:
    is_kubelet = difference.area == kubelet.CONFIG
    path = KUBELET_CONFIG if is_kubelet else f"{STATIC_PODS}/{difference.area}.yaml"
    entry = ConfigFile(path, catalog.KUBELET if is_kubelet else difference.area)
    found = f"differs from the inventory in {difference.item} ({difference.found})"
    deviation = _deviation(host, path, entry, found, _restore(host, path, entry.component))
    if difference.item == path:
        return replace(deviation, found=f"is not usable: {difference.found}", is_drift=True, is_harmful=True)
    running, _separator, desired = difference.found.partition(": ")[2].partition("; ")
    # A host's own address is in many of its errors, whatever their cause is.
    return replace(deviation, terms=distinct_terms([difference.item, running], [desired, host.address]), is_drift=True)


def differing_lines(
    host: ComparedHost, own: Sequence[str], references: Sequence[tuple[ComparedHost, Sequence[str]]]
) -> tuple[list[str], list[str]]:
    """The lines that no peer has, and those that all peers have but the host lacks. Its own name does not count."""
    known = [{*lines, *(host.translated(line, peer) for line in lines)} for peer, lines in references]
    first, first_lines = references[0]
    missing = []
    for line in first_lines:
        forms = [host.translated(line, first), line]
        if not set(forms).intersection(own):
            missing += [form for form in forms if all(form in lines for lines in known)][:1]
    return _only(own, set().union(*known)), missing


def _edit_command(path: str, style: str, added: Sequence[str], missing: Sequence[str]) -> str:
    """It rewrites the file in place, because it may be a mount point."""
    expressions, appended = [], []
    for old, new in zip_longest(added, missing, fillvalue=""):
        pattern, replacement = sed_pattern(old), sed_replacement(new)
        if style == catalog.FLAGS:
            expressions.append(f"s#{pattern}#{replacement}#" if old else f's#ARGS="#&{replacement} #')
        elif old:
            expressions.append(rf"s#^\(\s*\){pattern}\s*$#\1{replacement}#")
        else:
            appended.append(new)
    copy = f"{REPLACED}/{posixpath.basename(path)}"
    sed = shlex.join(["sed", *(word for expression in expressions for word in ("-e", expression)), copy])
    commands = [_saved("cp", path), f"{sed} >{shlex.quote(path)}"] if expressions else []
    if appended:
        commands.append(f"printf '\\n%s\\n' {shlex.join(appended)} >>{shlex.quote(path)}")
    return " && ".join(commands)


def _rewrite(host: ComparedHost, path: str, entry: ConfigFile, peers: Sequence[ComparedHost]) -> NextStep | None:
    """The step that writes the whole file again, if there is one."""
    if path == KUBELET_CONFIG or entry.style == catalog.MANIFEST:
        return _restore(host, path, entry.component)
    if agent := {catalog.FLANNEL_SUBNET: "flannel", catalog.CALICO_CONFIG: "calico-node"}.get(path):
        return NextStep(f"Have {agent} write it again: ", restart_agent(agent, host.name))
    if entry.style == catalog.BINARY:
        return NextStep("Install it again: ", Playbook("site"))
    texts = {host.translated("\n".join(peer.profile["files"][path]["lines"]), peer) for peer in peers}
    if entry.is_shared and texts == {"\n".join(peers[0].profile["files"][path]["lines"])}:
        copy = Playbook("repair_node", nodes=host.name, repair_files=path, repair_source=peers[0].name)
        return NextStep(f"Copy it from {peers[0].name}: ", copy)
    return None


def _line_step(host: ComparedHost, path: str, entry: ConfigFile, added: list[str], missing: list[str]) -> NextStep:
    text, exists = " ".join([*added, *missing]), path in host.profile["files"]
    if FINGERPRINT in text or (not exists and entry.style != catalog.TEXT):
        return repair_step(host.name, [path], is_worker=host.roles == (WORKER,))
    if is_redacted(text):
        return NextStep(
            Manual(f"Correct these lines of {path} on {host.name}, and restart {entry.component}", host.name)
        )
    return _on_host(host, path, entry.component, "Correct it", _edit_command(path, entry.style, added, missing))


def _attributes(host: ComparedHost, path: str, entry: ConfigFile, peers: Sequence[ComparedHost]) -> Deviation | None:
    file, copies = host.profile["files"][path], [peer.profile["files"][path] for peer in peers]
    unlike, links = f"unlike on {names(peer.name for peer in peers)}", {copy["link"] for copy in copies}
    if file["link"] not in links and len(links) == 1:
        target = links.pop()
        found = f"is a link to {file['link']}, {unlike}" if file["link"] else f"is not a link to {target}, {unlike}"
        link = f"{_saved('mv', path)} && ln -s {shlex.join([target, path])}"
        if not target and (file["lines"] or entry.style != catalog.TEXT):
            return None
        recreate = f"{_saved('mv', path)} && {_edit_command(path, entry.style, (), copies[0]['lines']) or 'true'}"
        undo = _on_host(host, path, entry.component, "Replace it", link if target else recreate)
        return _deviation(host, path, entry, found, undo)
    if not file["is_executable"] and all(copy["is_executable"] for copy in copies):
        undo = _on_host(host, path, entry.component, "Correct its mode", f"chmod a+x {shlex.quote(path)}")
        return replace(_deviation(host, path, entry, f"is not executable, {unlike}", undo), is_harmful=True)
    return None


def _replaces_pod_network(host: ComparedHost, path: str) -> bool:
    """The runtime uses only the first CNI configuration. One that assigns no addresses delegates, as Multus does."""
    first = min((name for name in host.profile["files"] if name.startswith("/etc/cni/net.d/")), default="")
    return path == first and any('"ipam"' in line for line in host.profile["files"][path]["lines"])


def _is_extra(host: ComparedHost, path: str, entry: ConfigFile) -> bool:
    """A key or a manifest that the peers lack is their problem. adopt leaves links to the installed binaries."""
    is_alias = entry.style == catalog.BINARY and host.profile["files"][path]["link"].startswith("/usr/bin/")
    return "*" in entry.pattern and entry.style != catalog.OPAQUE and not is_alias


def _against_peers(host: ComparedHost, path: str, entry: ConfigFile, peers: list[ComparedHost]) -> Iterator[Deviation]:
    file, others = host.profile["files"].get(path), names(peer.name for peer in peers)
    references = [(peer, peer.profile["files"][path]["lines"]) for peer in peers if path in peer.profile["files"]]
    if file and not references and _is_extra(host, path, entry):
        yield _extra(host, path, entry, f"does not exist on {others}")
    if len(references) < len(peers):
        return
    if file and (deviation := _attributes(host, path, entry, peers)):
        yield deviation
        return
    added, missing = differing_lines(host, file["lines"] if file else (), references)
    if added or missing or not file:
        found = (
            f"differs from {others}: it {describe_lines(added, missing)}" if file else f"is missing, unlike on {others}"
        )
        undo = _rewrite(host, path, entry, peers) or _line_step(host, path, entry, added, missing)
        deviation = _deviation(host, path, entry, found, undo)
        yield replace(deviation, terms=(*deviation.terms, *distinct_terms(added, missing)))


def _unknown_server(
    host: ComparedHost, hosts: Sequence[ComparedHost], path: str, entry: ConfigFile
) -> Iterator[Deviation]:
    """kubeadm points these components at their own API server. Peers cannot reveal a mistake that all of them have."""
    port = flags_of(host.lines(f"{STATIC_PODS}/{catalog.API_SERVER}.yaml")).get("secure-port", "")
    if not port.isdecimal():
        return
    own = [f"server: {https_url(address, int(port))}" for address in (host.address, "127.0.0.1", "localhost")]
    known = [*own, *(line for peer in hosts for line in peer.lines(KUBELET_CONF))]
    if wrong := [line for line in _only(host.lines(path), known) if line.startswith("server: ")]:
        found = f"has {quoted(wrong)} instead of its own API server"
        deviation = _deviation(host, path, entry, found, _line_step(host, path, entry, wrong[:1], own[:1]))
        yield replace(deviation, terms=distinct_terms(wrong, own), is_drift=True)


def _file_peers(host: ComparedHost, hosts: Sequence[ComparedHost], path: str, entry: ConfigFile) -> list[ComparedHost]:
    if path == KUBELET_CONF:
        # A control plane's kubelet uses its own API server.
        hosts = [peer for peer in hosts if (CONTROL_PLANE in peer.roles) == (CONTROL_PLANE in host.roles)]
    if not path.startswith(("/etc/kubernetes/", "/etc/cni/", "/var/lib/kubelet/", "/run/flannel/")):
        hosts = [peer for peer in hosts if peer.platform == host.platform]
    return peers_of(host, hosts, entry.component)


def _compare_file(
    host: ComparedHost, hosts: Sequence[ComparedHost], path: str, entry: ConfigFile
) -> Iterator[Deviation]:
    file = host.profile["files"].get(path)
    if path in host.profile["edits"]:
        yield from _edited(host, path, entry)
    elif any(path in peer.profile["written"] for peer in hosts):
        # The inventory can give each host its own version of this file.
        return
    elif entry.is_drop_in:
        if file and not file["is_marked"]:
            yield _extra(host, path, entry, "was not written by a playbook")
    elif entry.component in STATELESS and (servers := list(_unknown_server(host, hosts, path, entry))):
        yield from servers
    elif peers := _file_peers(host, hosts, path, entry):
        yield from _against_peers(host, path, entry, peers)


def compare_files(host: ComparedHost, hosts: Sequence[ComparedHost], drift: Iterable[Difference]) -> list[Deviation]:
    """drift: the host's differences, as the playbook `diff` finds them."""
    deviations = [
        _drifted(host, entry) for entry in drift if entry.host and entry.area in (*COMPONENTS, kubelet.CONFIG)
    ]
    paths = {path for peer in hosts for path in peer.profile["files"]}.union(host.profile["edits"])
    for path in sorted(paths - {deviation.place for deviation in deviations}):
        if entry := catalog.entry_of(path):
            deviations += _compare_file(host, hosts, path, entry)
    return deviations

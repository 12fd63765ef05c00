# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With local proxies, keeps the administrator's kubeconfig on the controller pointed at a healthy control plane."""

from __future__ import annotations

import functools
import os
import shlex
import time
from collections.abc import Collection
from concurrent.futures import Future, wait
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.background import in_background
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import api_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import HttpsTransport, tls_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import KubeConfig, load
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import RunContext
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import (
    shown_path,
    write_obstacle,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import client_servers, run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import (
    StoredKubeconfig,
    content_of,
    has_comments,
    private_content,
    read_replaceable,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import (
    ClientServers,
    Health,
    Tree,
    current_server,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.private_files import write_private
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.reachability import LISTENING, reaches_any

# For all servers together. Misjudging a slow one does no harm, because kubectl only moves to one that has answered.
PROBE_SECONDS = 2.0
# Behind a jump host, every run waits this long.
CONNECT_SECONDS = 0.5


def is_ready(config: KubeConfig, url: str) -> bool:
    try:
        transport = HttpsTransport(tls_context(config), config.tls_server_name)
        return api_for(config, [url], transport, timeout=0, dry_run=True).raw("GET", "/readyz").status == 200
    except KubeadmError:
        return False


def health_check(config: KubeConfig, servers: ClientServers, reachable: Collection[str]) -> Health:
    """Probes these servers and the endpoint for clients in parallel, once it is first used.

    Any other server is assumed to be healthy, and so are all if the controller has no route to the API.
    """
    urls = {*reachable, *filter(None, [servers.endpoint])} if reachable else set()

    @functools.cache
    def start() -> tuple[dict[str, Future[bool]], float]:
        probes = {url: in_background(functools.partial(is_ready, config, url)) for url in urls}
        return probes, time.monotonic() + PROBE_SECONDS

    @functools.cache
    def is_down(url: str) -> bool:
        if url not in urls:
            return False
        probes, deadline = start()
        return not (wait([probes[url]], deadline - time.monotonic()).done and probes[url].result())

    return Health(is_down, lambda url: is_down(url) and not reaches_any([url], PROBE_SECONDS))


def update_contexts(
    dest: str, servers: ClientServers, endpoints: Collection[str], *, stopping: Collection[str] = (), check_mode: bool
) -> dict[str, Any]:
    """Make the contexts follow the control planes. stopping: those whose API server is about to stop.

    Returns `changed`, and any `warnings` and `notice` to print.
    """
    stored = _read(dest, servers)
    if stored is None:
        return {"changed": False}
    health = health_check(stored.current, servers, endpoints)
    if not stored.points_to(servers.urls) and all(map(health.is_down, endpoints)):
        return {"changed": False}
    stopped = client_servers.urls_of(stored.tree, servers, stopping)
    return _apply(dest, stored, servers, health.without(stopped), stopped, check_mode=check_mode)


def fail_over(dest: str, servers: ClientServers, *, check_mode: bool) -> dict[str, Any]:
    """As update_contexts, but only if the file's server is down while another one is ready.

    Playbooks start with this, when the inventory may describe control planes or an endpoint that do not exist yet.
    """
    stored = _read(dest, servers)
    if stored is None or not reaches_any(servers.control_planes.values(), CONNECT_SECONDS, LISTENING):
        return {"changed": False}
    usual = client_servers.server_of(stored.tree, client_servers.usual_context(stored.tree))
    health = health_check(stored.current, servers, {current_server(stored.tree), usual, *servers.urls})
    if not health.is_down(current_server(stored.tree)) or all(map(health.is_down, servers.control_planes.values())):
        return {"changed": False}
    return _apply(dest, stored, servers, health, (), check_mode=check_mode)


def _read(dest: str, servers: ClientServers) -> StoredKubeconfig | None:
    """None unless the cluster has local proxies, and the file is a private copy of an admin.conf."""
    try:
        if not (servers.local_proxy and servers.control_planes) or private_content(dest) is None:
            return None
        stored = read_replaceable(dest, load(dest).ca_pem, servers.urls)
    except (KubeadmError, OSError):
        return None
    return stored if stored and stored.is_administrators else None


def _apply(
    dest: str,
    stored: StoredKubeconfig,
    servers: ClientServers,
    health: Health,
    stopped: Collection[str],
    *,
    check_mode: bool,
) -> dict[str, Any]:
    tree = stored.tree if has_comments(stored.content) else client_servers.for_clients(stored.tree, servers, health)
    if tree != stored.tree and (obstacle := _write(dest, content_of(stored, tree), check_mode=check_mode)):
        return {"changed": False, "warnings": [f"The contexts in {dest} were not updated, because {obstacle}"]}
    if dest == run_kubeconfig.path():
        return {"changed": False}
    return {
        "changed": tree != stored.tree,
        "notice": move_notice(dest, stored.tree, tree, servers, stopped, check_mode=check_mode),
        "warnings": _still_down(dest, tree, servers, health, stopped),
    }


def announce(messages: RunContext, outcome: dict[str, Any]) -> None:
    """Print the outcome's notice and warnings, and remove them from it."""
    if notice := outcome.pop("notice", ""):
        messages.display(notice)
    for text in outcome.pop("warnings", []):
        messages.warning(text)


def _write(dest: str, content: bytes, *, check_mode: bool) -> str:
    """Returns why the file cannot be written, or "". That must not stop a repair."""
    obstacle = write_obstacle(os.path.dirname(os.path.realpath(dest)))
    try:
        if not check_mode and not obstacle:
            write_private(dest, content)
    except OSError as exc:
        return f"writing it failed ({exc.strerror})"
    return obstacle


def _label(tree: Tree, servers: ClientServers) -> str:
    """The name of the control plane that kubectl uses, or else the URL."""
    server = current_server(tree)
    listed = client_servers.listed_control_planes(tree, client_servers.usual_context(tree))
    return next((name for name, url in (*listed.items(), *servers.control_planes.items()) if url == server), server)


def _state(tree: Tree, servers: ClientServers, stopped: Collection[str]) -> str:
    if current_server(tree) in stopped:
        return "is about to stop"
    if current_server(tree) in servers.urls:
        return "is not ready"
    if _label(tree, servers) in servers.control_planes:
        return "has a new address"
    # A removal's layout omits the machine, although the inventory still lists it.
    return "is leaving, or is not in the inventory"


def move_notice(
    dest: str, before: Tree, after: Tree, servers: ClientServers, stopped: Collection[str] = (), *, check_mode: bool
) -> str:
    """One line if kubectl gets another server, or ""."""
    if current_server(before) == current_server(after):
        return ""
    old, new = _label(before, servers), _label(after, servers)
    text = f"kubeconfig: {shown_path(dest)} {'would use' if check_mode else 'now uses'} {new}"
    if current_server(after) != servers.endpoint or before["current-context"] != after["current-context"]:
        text += f", because {old} {_state(before, servers, stopped)}"
    if before["current-context"] != after["current-context"]:
        namespace = client_servers.entry(after, "context", after["current-context"]).get("namespace") or "default"
        text += f" (context {after['current-context']}, namespace {namespace})"
    return text


def unused_endpoint(dest: str, tree: Tree, servers: ClientServers, health: Health) -> list[str]:
    """A warning if kubectl uses a control plane because the endpoint does not work. No node would notice that."""
    server = current_server(tree)
    if server == servers.endpoint or server not in servers.urls or not health.is_down(servers.endpoint):
        return []
    step = NextStep("Check its DNS records or its load balancer, then run ", Playbook("site"))
    found = f"The Ansible host cannot reach the API at {servers.endpoint}"
    return [f"{found}, so {shown_path(dest)} uses {_label(tree, servers)}. Next: {step}"]


def _still_down(dest: str, tree: Tree, servers: ClientServers, health: Health, stopped: Collection[str]) -> list[str]:
    """A warning if the user's edit or choice keeps kubectl on a server that does not work."""
    server, usual = current_server(tree), client_servers.usual_context(tree)
    if server == servers.endpoint or not health.is_down(server):
        return []
    healthy = [url for url in servers.control_planes.values() if not health.is_down(url)]
    if not healthy:
        return []
    listed = client_servers.listed_control_planes(tree, usual)
    contexts = [client_servers.name_for(usual, name) for name, url in listed.items() if url in healthy]
    step = (
        f"Add --context {shlex.quote(min(contexts))} to kubectl"
        if contexts
        else NextStep("For a new file, move this one away, and run ", Playbook("site"))
    )
    state = "is about to stop" if server in stopped else "is not ready"
    found = f"{shown_path(dest)} uses {_label(tree, servers)}, which {state}"
    return [f"{found}. The file was not changed, because you have edited it or chosen that context. Next: {step}"]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Registry mirrors and logins, observed through real pulls, and enabling encryption at rest on a running cluster."""

from __future__ import annotations

import base64
import json
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from lab.errors import LabError
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.operations.operations_reboot import RATE
from tests.faults.security.rotate_key import LONGEST_GAP
from tests.faults.support.cases import ETCDCTL
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.prober import probed
from tests.faults.support.steps import StepAction, outcome, problem_of, refused

REGISTRY_NODE, PULLING_NODE = "cp1", "w2"
CERTS_D, UNIT = "/etc/containerd/certs.d", "registry-stand-in"
MIRRORED, REMOVED, OWN = "mirrored.lab.invalid", "removed.lab.invalid", "own.lab.invalid"
MIRROR_PORT, PRIVATE_PORT, CLOSED_PORT = 5055, 5056, 5057
PASSWORDS = {MIRROR_PORT: "only-for-the-mirror", PRIVATE_PORT: "only-for-the-registry"}
ENABLE, AT_REST = "playbooks/enable_encryption.yml", "kube_control_plane_encryption_at_rest"
HALFWAY = Point("the second API server gets the key", r"TASK .*encryption \| restart \| Restart the API server", 3, 2)
CANARY = "written-in-plaintext"


def set_variables(site: Site, name: str, variables: dict[str, Any]) -> None:
    """A separate inventory file, because the lab's group_vars are a link into the repository."""
    (site.inventory / f"settings_{name}.yml").write_text(yaml.safe_dump({"all": {"vars": variables}}), encoding="utf-8")


def registry(site: Site, port: int) -> str:
    return f"{site.settings.node(REGISTRY_NODE).address}:{port}"


def set_registries(site: Site, *also: str) -> None:
    """Every fallback is in the lab, too. The private registry also stands in for one whose mirror is down."""
    mirror, private, closed = (registry(site, port) for port in (MIRROR_PORT, PRIVATE_PORT, CLOSED_PORT))
    harbor = {"endpoints": [{"url": f"http://{mirror}/v2/hub", "override_path": True}], "server": f"http://{closed}"}
    mirrors = {
        **{name: dict(harbor) for name in (MIRRORED, *also)},
        private: {"server": f"http://{private}"},
        f"down.{MIRRORED}": {"endpoints": [{"url": f"http://{closed}"}], "server": f"http://{private}"},
    }
    logins = {registry(site, port): {"username": "lab", "password": password} for port, password in PASSWORDS.items()}
    set_variables(site, "registries", {"containerd_registry_mirrors": mirrors, "kube_source_logins": logins})


@contextmanager
def stand_in(site: Site) -> Iterator[None]:
    node = REGISTRY_NODE
    source = Path(__file__).with_name("registry_stand_in.py").read_text(encoding="utf-8")
    site.on(node, "sh", "-c", f'printf %s "$1" >/run/{UNIT}.py', "sh", source)
    roots = {MIRROR_PORT: "/v2/hub", PRIVATE_PORT: "/v2"}
    servers = [f"{port},{root},lab:{PASSWORDS[port]}" for port, root in roots.items()]
    address = site.settings.node(node).address
    site.on(node, "systemd-run", "--collect", f"--unit={UNIT}", "python3", f"/run/{UNIT}.py", address, *servers)
    try:
        wait_for("the registry", lambda: f":{PRIVATE_PORT} " in site.on(node, "ss", "-ltn"), 60, 1)
        yield
    finally:
        site.on(node, "sh", "-c", f"systemctl stop {UNIT}; rm /run/{UNIT}.py")


def in_effect(site: Site) -> str:
    """The kubelet pulls through the mirror, from the private registry, and past a mirror that is down."""
    node, ctr = PULLING_NODE, ("ctr", "-n", "k8s.io", "images")
    images = [f"{host}/app:1" for host in (MIRRORED, registry(site, PRIVATE_PORT), f"down.{MIRRORED}")]
    # The images have nothing to run. Pulling them is enough.
    containers = [{"name": f"c{n}", "image": one, "imagePullPolicy": "Always"} for n, one in enumerate(images)]
    spec = {"nodeName": node, "containers": containers, "terminationGracePeriodSeconds": 0}
    pod = ("-n", "kube-system", "registry-pulls")

    def missing() -> set[str]:
        return set(images) - set(site.on(node, *ctr, "ls", "-q").split())

    site.on(node, *ctr, "rm", *images)
    with stand_in(site):
        overrides = json.dumps({"apiVersion": "v1", "spec": spec})
        site.kubectl("run", *pod, f"--image={release(site.version).test_image}", f"--overrides={overrides}")
        try:
            wait_for("the pulls", lambda: not missing(), 120, 2)
        except LabError:
            state = site.kubectl("get", "pod", *pod, "-o", "jsonpath={.status.containerStatuses[*].state}")
            return f"{node} did not pull {', '.join(sorted(missing()))}: {state[:600]}"
        finally:
            site.kubectl("delete", "pod", *pod)
    return ""


def add_registries(site: Site) -> str:
    own = f"{CERTS_D}/{OWN}"
    site.on(PULLING_NODE, "sh", "-c", f"mkdir -p {own} && echo '# The file of a user.' >{own}/hosts.toml")
    set_registries(site, REMOVED)
    return problem_of(site.play("site")) or in_effect(site)


def remove_registry(site: Site) -> str:
    node = PULLING_NODE
    before = site.on(node, "ls", CERTS_D).split()
    set_registries(site)
    problem = problem_of(site.play("site"))
    gone = set(before) - set(site.on(node, "ls", CERTS_D).split())
    modes = site.on(node, "sh", "-c", f"grep -rl Authorization {CERTS_D} | xargs stat -c %a").split()
    site.on(node, "rm", "-rf", f"{CERTS_D}/{OWN}")
    return problem or ("" if (gone, set(modes)) == ({REMOVED}, {"600"}) else f"removed {gone}; modes {modes}")


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("pulls use override_path, logins and the fallback", partial(add_registries, site)),
        ("a removed registry loses its file, and a user's file stays", partial(remove_registry, site)),
    ]


def stored_secrets(site: Site) -> Counter[str]:
    """The Secrets in etcd by their prefix, read with etcdctl."""
    found = json.loads(site.on("cp1", *ETCDCTL.split(), "get", "--prefix", "/registry/secrets/", "-w", "json"))
    values = (base64.b64decode(pair["value"]) for pair in found["kvs"])
    return Counter("encrypted" if value.startswith(b"k8s:enc:secretbox:v1:key1:") else "plaintext" for value in values)


def unreadable_secret(site: Site) -> str:
    """Each API server must return the Secret that was created before encryption was enabled."""
    for name in site.cluster.groups["control_plane"]:
        words = ("--server", "https://127.0.0.1:6443", "get", "secret", CANARY, "-o", "jsonpath={.data.value}")
        if base64.b64decode(site.kubectl_from(name, *words)).decode() != CANARY:
            return f"{name} returns another value for the Secret {CANARY}"
    return ""


def install_unencrypted(site: Site) -> str:
    set_variables(site, "encryption", {AT_REST: False})
    return problem_of(site.play("site"))


def refuse_site(site: Site) -> str:
    site.kubectl("create", "secret", "generic", CANARY, f"--from-literal=value={CANARY}")
    set_variables(site, "encryption", {AT_REST: True})
    if stored_secrets(site)["encrypted"]:
        return "the cluster already encrypts"
    return refused(site.play("site"), "quorum.kubeadm.enable_encryption")


def enable(site: Site) -> str:
    def work() -> str:
        interrupt(site, ENABLE, HALFWAY)
        problem, stored = problem_of(site.play(ENABLE)), stored_secrets(site)
        return outcome(
            [problem, unreadable_secret(site), "" if set(stored) == {"encrypted"} else f"etcd has {dict(stored)}"]
        )

    return probed(site, work, RATE, LONGEST_GAP)


def replace_control_plane(site: Site) -> str:
    run = site.play("replace_node", "-e", "nodes=cp3", "-e", "replace_anew=true")
    return problem_of(run) or unreadable_secret(site)


def fresh_steps(site: Site) -> list[tuple[str, StepAction]]:
    """These need fresh machines."""
    return [
        ("a cluster without encryption is installed", partial(install_unencrypted, site)),
        ("site refuses the new setting and names enable_encryption", partial(refuse_site, site)),
        ("enable_encryption is killed and resumed under the prober", partial(enable, site)),
        ("a replaced control plane reads the Secrets", partial(replace_control_plane, site)),
    ]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Teams and automation: users' credentials, the run lock through a jump host, and jobs in a read-only project."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path
from typing import Any

import yaml
from kubernetes import client, config

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from lab.inventory import SSH_ARGS
from lab.settings import CHECKOUT
from lab.shell import output
from tests.e2e.support import PLAYBOOK, Site, first_errors, run_in_time
from tests.faults.support.cases import other_kubelets
from tests.faults.support.steps import Passed, StepAction
from tests.lanes import KUBE_VERSION

RUNNER = ("ansible-runner==2.4.3", "pexpect==4.9.0", "ptyprocess==0.7.0", "python-daemon==3.1.2", "lockfile==0.12.2")
# The mount exists only for this command and its children. Permissions alone would not stop root.
READ_ONLY = 'mount --bind "$1" "$1" && mount -o remount,bind,ro "$1" && ! touch "$1/probe" 2>&- && shift && exec "$@"'
ANSIBLE_CFG = "[defaults]\nforks = 50\ninterpreter_python = /usr/bin/python3\n[connection]\npipelining = true\n"
ADMIN_KUBECONFIG = ".kube/config"
# The shortest playbook that takes the lock.
LOCKING = "quorum.kubeadm.approve_serving_certificates"


def pods_status(kubeconfig: Path, namespace: str) -> int:
    """The HTTP status that the official client gets with this file."""
    configuration = client.Configuration(proxy="")
    config.load_kube_config(str(kubeconfig), client_configuration=configuration)
    with client.ApiClient(configuration) as api:
        try:
            client.CoreV1Api(api).list_namespaced_pod(namespace, limit=1)
        except client.ApiException as exc:
            return int(exc.status)
    return 200


def lease(site: Site) -> dict[str, Any]:
    text = site.kubectl("-n", "kube-system", "get", "lease", "quorum-kubeadm", "-o", "json", "--ignore-not-found")
    return dict(json.loads(text or "{}").get("spec", {}))


def fresh_project(site: Site, folder: Path) -> Path:
    """A project as Git has it: the inventory, but no kubeconfig and no records."""
    project = folder / "project"
    shutil.copytree(site.inventory, project / "inventory", ignore=shutil.ignore_patterns(".*"))
    (project / "ansible.cfg").write_text(ANSIBLE_CFG)
    return project


def other_controller(project: Path, home: Path) -> dict[str, str]:
    """The environment of a controller that shares no file lock and no SSH connection with the others."""
    return {
        **os.environ,
        "PATH": f"{PLAYBOOK.parent}:{os.environ['PATH']}",
        "ANSIBLE_CONFIG": str(project / "ansible.cfg"),
        "ANSIBLE_COLLECTIONS_PATH": str(CHECKOUT / ".build" / "collections"),
        "ANSIBLE_HOME": str(home),
        "ANSIBLE_SSH_CONTROL_PATH_DIR": str(home / "cp"),
        "ANSIBLE_NOCOLOR": "1",
    }


def variables_of(site: Site) -> dict[str, Any]:
    return {**({"kube_version": site.version} if site.version else {}), **site.variables}


def credentials_in(folder: Path) -> list[str]:
    files = (path for path in folder.rglob("*") if path.is_file())
    return [str(path) for path in files if b"client-key-data" in path.read_bytes()]


def user_credentials(site: Site) -> str:
    with tempfile.TemporaryDirectory(dir=site.work) as name:
        first, second = Path(name, "first"), Path(name, "second")
        inventory = fresh_project(site, Path(name)) / "inventory"

        def play(**options: object) -> str:
            given = {f"kubeconfig_{key}": str(value) for key, value in {"user": "alice@example.com", **options}.items()}
            run = site.play("quorum.kubeadm.kubeconfig", "-e", json.dumps(given), inventory=inventory)
            return run.problem()

        if problem := play(role="view", namespace="default", duration="10m", file=first):
            return problem
        if (seen := [pods_status(first, space) for space in ("default", "kube-system")]) != [200, 403]:
            return f"the credential for the default namespace got {seen}"
        shutil.copy(site.inventory / ADMIN_KUBECONFIG, second)
        if problem := play(action="revoke") or play(role="view", file=second, merge=True):
            return problem
        # An API server caches a successful authentication for 10 s.
        if polling.wait(lambda: pods_status(first, "default") != 401, 15):
            return "the revoked credential still authenticates"
        return merged_and_listed(site, second) or play(action="revoke") or " ".join(credentials_in(inventory))


def merged_and_listed(site: Site, merged: Path) -> str:
    tree, admin = (yaml.safe_load(path.read_text()) for path in (merged, site.inventory / ADMIN_KUBECONFIG))
    if (tree["current-context"], tree["users"][:-1]) != (admin["current-context"], admin["users"]):
        return "merging has changed the administrator's entries"
    merged.write_text(yaml.safe_dump(tree | {"current-context": tree["contexts"][-1]["name"]}))
    if (status := pods_status(merged, "kube-system")) != 200:
        return f"the cluster-wide credential got {status}"
    run = site.play("quorum.kubeadm.kubeconfig", "-e", f"kubeconfig_action=list kube_api_via={site.admin}")
    return run.problem() or ("" if run.text.count("alice@example.com") == 1 else f"not listed once: {run.end()}")


def lock_through_a_jump_host(site: Site) -> str:
    """Two controllers reach the control planes through a load balancer, and neither calls the API itself."""
    # SSH's control sockets need a short path.
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        project = fresh_project(site, folder)
        wait = {"ansible.builtin.wait_for": {"path": str(folder / "finish"), "timeout": 300}}
        plays = [{"import_playbook": LOCKING}, {"hosts": "localhost", "gather_facts": False, "tasks": [wait]}]
        (project / "hold.yml").write_text(json.dumps(plays))
        address = site.settings.node("lb1").address
        jump = f"ssh {SSH_ARGS} -i {{{{ ansible_ssh_private_key_file }}}} -W %h:%p root@{address}"
        variables = {"kube_api_via": site.admin, "ansible_ssh_extra_args": f"-o ProxyCommand='{jump}'"}
        words = ["-i", str(project / "inventory"), "-e", json.dumps(variables_of(site) | variables)]
        with (folder / "first.log").open("w") as log:
            first = subprocess.Popen(
                [str(PLAYBOOK), str(project / "hold.yml"), *words], env=other_controller(project, folder / "alice"),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip
        try:
            polling.wait(lambda: first.poll() is None and not lease(site).get("holderIdentity"), 180)
            taken = lease(site)
            second = run_in_time([str(PLAYBOOK), LOCKING, *words], other_controller(project, folder / "bob"), 300)
            is_stale = polling.wait(lambda: lease(site).get("renewTime") == taken.get("renewTime"), 30)
        finally:
            (folder / "finish").touch()
            first.wait()
        text = (folder / "first.log").read_text()
        problems = {
            f"the first run failed: {first_errors(text)}": first.returncode,
            f"the first run did not hold and renew the Lease: {text[-2000:]}": is_stale,
            f"the second run was not refused: {second.stdout[-2000:]}": not second.returncode
            or "playbook hold.yml" not in " ".join(second.stdout.split()),
            "the Lease was not released": lease(site).get("holderIdentity"),
            "credentials were left behind": credentials_in(folder),
        }
    return next((problem for problem, found in problems.items() if found), "")


def installed_runner(site: Site) -> Path:
    target = site.settings.cache / RUNNER[0].replace("==", "-")
    if not target.exists():
        fresh = tempfile.mkdtemp(dir=site.settings.cache)
        output([sys.executable, "-m", "pip", "install", "--quiet", "--no-deps", "--target", fresh, *RUNNER])
        os.rename(fresh, target)
    return target


def through_runner(site: Site, playbook: str, record: str = "") -> str:
    """Run a playbook as AWX does, from a read-only mount. record: a pattern for a file that the run must write."""
    with tempfile.TemporaryDirectory() as name:
        folder, before = Path(name), lease(site).get("leaseTransitions", 0)
        project = fresh_project(site, folder)
        (project / "job.yml").write_text(json.dumps([{"import_playbook": f"quorum.kubeadm.{playbook}"}]))
        (folder / "job" / "env").mkdir(parents=True)
        (folder / "job" / "env" / "extravars").write_text(json.dumps(variables_of(site)))
        environment = other_controller(project, folder / "home") | {"PYTHONPATH": str(installed_runner(site))}
        environment["PATH"] = os.pathsep.join(filter(None, (site.programs, environment["PATH"])))
        runner = [sys.executable, "-m", "ansible_runner", "run", str(folder / "job"), "--playbook", "job.yml"]
        runner += ["--project-dir", str(project), "--inventory", str(project / "inventory")]
        # The PID namespace ends with ansible-runner, as a job's container does.
        isolated = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        ended = run_in_time(
            [*isolated, "sh", "-c", READ_ONLY, "sh", str(project), *runner], environment, 60 * site.minutes
        )
        after = lease(site)
        problems = {
            f"{first_errors(ended.stdout)} {ended.stdout[-2000:]}": ended.returncode,
            "the job did not take the Lease": after.get("leaseTransitions", 0) <= before,
            "the Lease was not released": after.get("holderIdentity"),
            "credentials were left behind": credentials_in(folder),
            "the job wrote no record": record and not list((folder / "home").glob(record)),
        }
    return next((problem for problem, found in problems.items() if found), "")


def upgrade_through_runner(site: Site) -> str:
    """Upgrade to the default version from a read-only project that has no kubeconfig."""
    if site.version == KUBE_VERSION:
        return f"the cluster runs {KUBE_VERSION} already"
    old, site.version = site.version, KUBE_VERSION
    problem = through_runner(site, "upgrade", "quorum-kubeadm/records/*/upgrades/*.md")
    return problem or other_kubelets(site, KUBE_VERSION) or Passed(f"{old} to {KUBE_VERSION}")


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        (
            "`kubeconfig` issues, merges, lists and revokes credentials from a fresh clone",
            partial(user_credentials, site),
        ),
        ("the run lock refuses a second controller through a jump host", partial(lock_through_a_jump_host, site)),
        ("`site` runs through ansible-runner from a read-only project", partial(through_runner, site, "site")),
    ]

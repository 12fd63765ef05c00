# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`rotate_ca`: all four keys under the prober, a rollback, an extension, a leak, an intermediate CA and external etcd.

With --keep, it can resume at any step:

    python3 -m tests.faults rotation --keep --points 201-203
"""

from __future__ import annotations

import base64
import re
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import same_ca
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from lab import addons, faults, inventory, nodes
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.e2e.upgrading import GENTLY
from tests.faults.addons.addons_thanos import settle
from tests.faults.monitoring import alert_faults
from tests.faults.operations import operations
from tests.faults.operations.operations_reboot import GAP_SECONDS, RATE, on_each
from tests.faults.security import own_ca
from tests.faults.security import rotate_ca_clients as clients
from tests.faults.security.rotate_ca_clients import SavedCredentials
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import probed
from tests.faults.support.steps import outcome, problem_of, refused
from tests.lanes import KUBE_VERSION
from tests.monitoring.monitor import Monitor

MACHINES, SINGLE = ("lb1", "cp1", "cp2", "cp3", "w1"), ("lb1", "cp2", "w1")
EXTERNAL = ("lb1", "cp1", "cp2", "etcd1", "etcd2", "etcd3")
# These kubelets do not reload their client CA, and these releases need no build from source.
BEFORE, AFTER = "1.34.0", "1.34.3"
# From this step on, the clusters are smaller and run the default version.
FIRST_SINGLE = 20
PKI, SNAPSHOT = "/etc/kubernetes/pki", "/var/backups/before-the-rotation.db"
CAS = ("ca.crt", "front-proxy-ca.crt", "etcd/ca.crt")
DROP, ROLLBACK = ("-e", "rotate_drop=true"), ("-e", "rotate_rollback=true")
# The old admin.conf was last used more than this long before the drop.
FIXED = ("-e", "rotate_watch_minutes=1")
DOWNTIME = ("-e", "allow_downtime=true")
SIGNING = Point("the second control plane signs", r"TASK \[Control plane nodes \| Replace the files", 6, nth=5)
# This matches the alert while it is pending too. It fires 15 minutes later.
UNFINISHED = 'ALERTS{alertname="CaRotationUnfinished"}'
TOP = "kubectl --kubeconfig /etc/kubernetes/admin.conf top nodes 2>&1 || echo '<unknown>'"
ETCDCTL = f"etcdctl --cacert {PKI}/etcd/ca.crt --cert {PKI}/etcd/peer.crt --key {PKI}/etcd/peer.key"
SETUP = f"Steps 201 to 209 have three control planes, and clients send {RATE:g} requests a second."


def rotate(site: Site, *arguments: str) -> str:
    run = site.play("rotate_ca", *arguments)
    return "a private key was printed" if "PRIVATE KEY" in run.text else problem_of(run)


def keys(site: Site) -> list[list[str]]:
    """The fingerprints in each CA file, and in sa.pub."""
    return [pem.fingerprints(site.on(site.admin, "cat", f"{PKI}/{name}")) for name in (*CAS, "sa.pub")]


def expect(credentials: SavedCredentials, status: int) -> str:
    found = credentials.statuses()
    return "" if found == {status} else f"the {credentials.name} credentials get {sorted(found)} instead of {status}"


def no_remains(site: Site) -> str:
    found = on_each(
        site, f"ls /etc/kubernetes/ca-rotation.json {PKI}/rotation.json {PKI}/ca-signer.crt 2>/dev/null || :"
    )
    problems = [f"{node} has {' '.join(names.split())}" for node, names in found.items() if names]
    data = site.get("configmap", "-n", "kube-system", "extension-apiserver-authentication")["data"]
    published = [pem.fingerprints(data[key]) for key in ("client-ca-file", "requestheader-client-ca-file")]
    problems += [] if published == keys(site)[:2] else ["extension-apiserver-authentication has other CAs"]
    return "; ".join(problems)


def under_prober(site: Site, work: Callable[[], str]) -> str:
    """The prober uses the current admin.conf throughout."""
    credentials = SavedCredentials(site, "prober")
    credentials.save()

    def with_pod() -> str:
        before, problem = clients.pod_outcomes(site), work()
        outcomes = clients.pod_outcomes(site) - before
        passed = outcomes.pop("200", 0)
        failed = f"the pod saw {dict(outcomes)} and {passed} successes" if outcomes or not passed else ""
        return outcome([problem, failed], f"{passed} pod connections")

    return probed(site, with_pod, RATE, GAP_SECONDS, credentials.kubeconfig)


def install(site: Site, version: str = KUBE_VERSION) -> str:
    operations.blank(site, version)
    (site.inventory / addons.INVENTORY_FILE).unlink(missing_ok=True)
    if version == BEFORE:
        addons.prepare(site.settings, ["metrics-server"], [BEFORE, AFTER], site.inventory)
    if problem := problem_of(site.play("site")):
        return problem
    clients.start_pod(site)
    site.apply(clients.TOKEN_SECRET)
    SavedCredentials(site, "old").save()
    return ""


def preview(site: Site) -> str:
    before = keys(site)
    site.on("cp1", "sh", "-c", f"{ETCDCTL} snapshot save {SNAPSHOT}")
    run = site.play("rotate_ca", "--check")
    if problem := run.problem() or ("" if "sign: Sign with the new keys" in run.text else "no plan was printed"):
        return problem
    return "--check has changed the cluster" if keys(site) != before or run.changed() else no_remains(site)


def killed_and_resumed(site: Site) -> str:
    def work() -> str:
        interrupt(site, "rotate_ca", SIGNING, *GENTLY)
        return refused(site.play("rotate_ca", *DROP), "not every host signs") or rotate(site, *GENTLY)

    return under_prober(site, work)


def paused(site: Site) -> str:
    """The old admin.conf and the token Secret block the drop until they are dealt with."""
    old = SavedCredentials(site, "old")
    if problem := expect(old, 200) or refused(site.play("site"), "rotate_ca"):
        return problem
    old.status(site.admin, "/api/v1/namespaces/default/secrets")
    problem = refused(site.play("rotate_ca", *DROP), f"default/{clients.ACCOUNT}", "kubernetes-admin")
    time.sleep(60)
    return problem or rotate(site, "-e", "rotate_token_secrets=true")


def dropped(site: Site) -> str:
    again = site.play("rotate_ca", *DROP)
    problem = again.problem() or (f"a second drop changed {again.changed()}" if again.changed() else "")
    problem = problem or expect(SavedCredentials(site, "old"), 401) or no_remains(site)
    return (
        problem or problem_of(site.play("site"), unchanged=True) or site.play("diff", "-e", "diff_fail=true").problem()
    )


def has_metrics(site: Site) -> str:
    wait_for("the nodes' metrics", lambda: "<unknown>" not in site.on(site.admin, "sh", "-c", TOP), 180)
    return ""


def renew(site: Site) -> str:
    return problem_of(site.play("renew_certificates", "-e", "renew_all=true"))


def join(site: Site, name: str) -> str:
    nodes.up(site.settings, [name])
    inventory.write(site.settings, site.inventory)
    return problem_of(site.play("add_nodes", "-e", f"nodes={name}"))


def restore(site: Site) -> str:
    given = ("-e", f"snapshot={SNAPSHOT}", "-e", "snapshot_host=cp1")
    plan = site.play("restore_etcd", *given)
    found = re.search(r"confirm=\S+", plan.text)
    if not found:
        return plan.problem() or "the plan asks for no acknowledgement"
    problem = site.play("restore_etcd", *given, "-e", found[0]).problem()
    return problem or no_remains(site) or expect(SavedCredentials(site, "old"), 401) or has_metrics(site)


def upgrade(site: Site) -> str:
    site.version = AFTER
    return problem_of(site.play("upgrade", "-e", "drain_unmanaged=delete"))


def roll_back(site: Site) -> str:
    before, new = [found[:1] for found in keys(site)], SavedCredentials(site, "new")
    if problem := rotate(site, *DOWNTIME):
        return problem
    new.save()
    problem = rotate(site, *ROLLBACK, *DOWNTIME) or expect(new, 401) or expect(SavedCredentials(site, "old"), 200)
    return problem or no_remains(site) or ("" if keys(site) == before else "the old keys are not back")


def expire(site: Site) -> None:
    """Replace every copy of the CAs with one that has the same key and expired yesterday."""
    long_ago = datetime.now(UTC) - issue.CA_LIFETIME - timedelta(days=1)
    for name in CAS:
        path = f"{PKI}/{name}"
        pair = issue.KeyPair(*(site.on(site.admin, "cat", one) + "\n" for one in (path, path[:-3] + "key")))
        text = issue.self_signed(pair, long_ago).cert
        copies = f"{path} /etc/haproxy/kube-ca.crt" if name == CAS[0] else path
        on_each(site, f"for f in {copies}; do [ ! -f $f ] || printf %s '{text}' >$f; done")
        if name == CAS[0]:
            edit = f"s|\\(authority-data: \\).*|\\1{base64.b64encode(text.encode()).decode()}|"
            on_each(site, f"sed -i '{edit}' /etc/kubernetes/*.conf 2>/dev/null || :")
    on_each(site, "pkill -x 'kube-apiserver|etcd'; systemctl try-restart kubelet haproxy 2>/dev/null || :")
    time.sleep(20)


def system_pods(site: Site) -> set[str]:
    """The pods that may read the CA only once."""
    selectors = ("k8s-app in (kube-proxy,kube-dns)", "app=flannel")
    return {
        name for selector in selectors for name in site.kubectl("get", "pods", "-Al", selector, "-o", "name").split()
    }


def extend(site: Site, *, expired: bool) -> str:
    before, pods = keys(site), system_pods(site)
    if expired:
        expire(site)
        if problem := refused(site.play("rotate_ca", *DOWNTIME), "rotate_mode=extend"):
            return problem
    problem = rotate(site, "-e", "rotate_mode=extend", *DOWNTIME) or expect(SavedCredentials(site, "old"), 200)
    if problem:
        return problem
    wait_for("the restart of the cluster's own pods", lambda: not pods & system_pods(site), 120)
    changed = [old != new for old, new in zip(before, keys(site), strict=True)]
    return no_remains(site) or ("" if changed == [True, True, True, False] else f"changed: {changed}")


def shut_out_without_worker(site: Site, options: Sequence[str]) -> str:
    """The controller's kubeconfig is also unusable, so it keeps the leaked certificate."""
    other = site.cluster.work / "other.conf"
    other.write_text("not a kubeconfig", "utf-8")
    faults.kill(site.settings, ["w1"])
    try:
        run = site.play("rotate_ca", *options, "-e", f"kube_kubeconfig={other}")
    finally:
        nodes.power_on(site.settings, ["w1"])
    problem = "" if run.status and "nodes=w1" in run.text else "the run has not named the removal of w1"
    status = SavedCredentials(site, "old").status(site.admin, "/api/v1/secrets")
    problem = problem or ("" if status == 403 else f"the leaked certificate gets {status}")
    run = site.play("site")
    problem = problem or refused(run, "is not a cluster administrator", "rotate_mode=leak")
    return problem or ("the run has not taken the Lease" if "only valid on this Ansible host" in run.text else "")


def leak(site: Site) -> str:
    """The second run is killed, so that the leaked certificate can be tried while its CA is trusted."""
    old, options = SavedCredentials(site, "old"), ("-e", "rotate_mode=leak", *DOWNTIME)
    site.kubectl("create", "clusterrolebinding", "planted", "--clusterrole=view", "--user=planted")
    if problem := shut_out_without_worker(site, options):
        return problem
    interrupt(site, "rotate_ca", Point("the shut-out", r"TASK \[Load balancers"), *options)
    if (status := old.status(site.admin, "/api/v1/secrets")) != 403:
        return f"the leaked certificate gets {status}"
    run = site.play("rotate_ca", *options)
    groups = site.kubectl("get", "clusterrolebinding", "kubeadm:cluster-admins", "-o", "jsonpath={.subjects[*].name}")
    problem = problem_of(run) or expect(old, 401) or no_remains(site)
    problem = problem or ("" if groups == "kubeadm:cluster-admins" else f"the binding has {groups}")
    problem = problem or ("" if "requested tokens" in run.text else "the token requests were not listed")
    return problem or ("" if "ClusterRoleBinding planted" in run.text else "the planted binding was not listed")


def to_own_cas(site: Site) -> str:
    company = own_ca.company_of(site)
    own_ca.supply(site, company.variables())
    problem = refused(site.play("site"), "rotate_ca") or rotate(site, "-e", "rotate_token_secrets=true")
    problem = problem or rotate(site, *DROP) or dropped(site)
    is_installed = same_ca(site.on(site.admin, "cat", f"{PKI}/ca.crt"), company.cluster.cert)
    return problem or ("" if is_installed else "ca.crt is not the company's CA")


def is_monitored(site: Site) -> str:
    """Prometheus reaches every target with its new certificates, and reports a rotation that is left unfinished."""
    monitor = Monitor(site, "lb1")
    settle(lambda: "; ".join(monitor.targets_down()))
    if not monitor.count('up{job=~".*etcd.*"} == 1') or monitor.count(UNFINISHED):
        return "etcd is not scraped, or the alert is active after the drop"
    site.on(site.admin, "sh", "-c", alert_faults.OLD_ROTATION)
    try:
        wait_for(UNFINISHED, lambda: monitor.count(UNFINISHED) > 0, 300)
    finally:
        site.on(site.admin, "rm", alert_faults.ROTATION)
    return ""


def keeps_chain(site: Site, action: Callable[[], str]) -> str:
    """A client with only the first CA must still verify every API server."""
    return action() or expect(SavedCredentials(site, "old"), 401)


def groups(site: Site) -> dict[int, Steps]:
    single = Site(site.settings, SINGLE, site.work)
    external = Site(replace(site.settings, monitored=True), EXTERNAL, site.work)
    single.minutes = external.minutes = site.minutes
    return {
        1: [
            ("`site` installs the cluster with metrics-server", partial(install, site, BEFORE)),
            ("`--check` prints the plan and changes nothing", partial(preview, site)),
            ("all four keys are rotated, killed in the signing stage and resumed", partial(killed_and_resumed, site)),
            ("`site` is refused, and an old admin.conf and a token Secret block the drop", partial(paused, site)),
            ("the old keys are dropped", partial(under_prober, site, partial(rotate, site, *DROP, *FIXED, *GENTLY))),
            ("old credentials get 401, and `site` and `diff` find nothing", lambda: dropped(site) or has_metrics(site)),
            ("a snapshot from before the rotation is restored", partial(restore, site)),
            ("a worker joins", partial(join, site, "w2")),
            ("the cluster is upgraded", partial(keeps_chain, site, partial(upgrade, site))),
        ],
        FIRST_SINGLE: [
            ("`site` installs one control plane", partial(install, single)),
            ("a rotation is rolled back before the drop", partial(roll_back, single)),
            ("the CAs are extended", partial(extend, single, expired=False)),
            ("expired CAs are extended", partial(extend, single, expired=True)),
            ("a leaked admin.conf is shut out, killed and resumed", partial(leak, single)),
        ],
        30: [
            ("`site` installs a cluster with external etcd", partial(install, external)),
            ("all four keys are rotated, to a company's intermediate CAs", partial(to_own_cas, external)),
            ("a control plane joins", partial(keeps_chain, external, partial(join, external, "cp3"))),
            ("all certificates are renewed", partial(keeps_chain, external, partial(renew, external))),
            ("the monitor reaches every target, and reports an unfinished rotation", partial(is_monitored, external)),
        ],
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.minutes, site.version = operations.MINUTES, BEFORE
    for row in numbered_steps.run(site, groups(site), only):
        yield row if row.number < FIRST_SINGLE else replace(row, kubernetes=KUBE_VERSION)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the renewal timer renews, what it leaves to the user, and what it reports."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import timer_report
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    CaStatus,
    KubeletCredentials,
    RenewalRequest,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_plan import (
    MANUAL_COMMAND,
    TimerConfig,
    TimerPlan,
    parse_config,
    plan_timer_run,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from tests.unit.fake_renewal_host import NOW, PODS, STACKED, FakeRenewalHost

CONFIG = TimerConfig("cp1", STACKED, "192.0.2.21", ("https://192.0.2.10:6443",))


def plan_of(fake: FakeRenewalHost, roles: Sequence[str] = STACKED) -> TimerPlan:
    return plan_timer_run(fake.facts(), RenewalRequest(NOW, timedelta(days=60)), replace(CONFIG, roles=tuple(roles)))


@pytest.mark.parametrize(("days", "due"), [(61, False), (59, True), (1, True)])
def test_due_or_not(days: float, due: bool) -> None:
    found = plan_of(FakeRenewalHost(left=timedelta(days=days)))
    assert bool(found.steps) is due
    assert found.plan.restarts == (PODS if due else ())
    assert (found.manual_steps, found.refusals) == ((), ())


def test_expired_certificates_are_left_to_the_user() -> None:
    found = plan_of(FakeRenewalHost(left=timedelta(hours=-1)))
    assert "the safety checks need valid certificates" in found.refusals[0]


def test_unused_kubeconfig_may_have_expired() -> None:
    fake = FakeRenewalHost(left=timedelta(days=200))
    unused = fake.certificates["super-admin.conf"]
    fake.certificates["super-admin.conf"] = replace(unused, expires=NOW - timedelta(days=1))
    found = plan_of(fake)
    assert (found.refusals, found.plan.restarts) == ((), ())
    assert [step.partition(" (")[0] for step in found.steps] == ["renew super-admin.conf"]


def test_unfinished_join_and_unusable_ca_are_refused() -> None:
    fake = FakeRenewalHost()
    fake.marker = "join"
    assert "an earlier join on this host was interrupted" in plan_of(fake).refusals[0]
    fake = FakeRenewalHost()
    fake.cas["etcd-ca"] = CaStatus(NOW + timedelta(days=9), has_key=True)
    assert "the CA etcd-ca expires" in plan_of(fake).refusals[0]


def test_client_certificate_of_an_external_etcd_is_left() -> None:
    """The CA key is on the etcd machines. The API server is not restarted for this certificate."""
    roles = ("control_plane",)
    fake = FakeRenewalHost(roles=roles, left=timedelta(days=200))
    client = fake.certificates["apiserver-etcd-client"]
    fake.certificates["apiserver-etcd-client"] = replace(client, expires=NOW + timedelta(days=9))
    found = plan_of(fake, roles)
    assert (found.steps, found.plan.restarts) == ((), ())
    assert "apiserver-etcd-client" in found.manual_steps[0]


def test_expired_kubelet_certificate_is_left() -> None:
    ended = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(hours=1))
    found = plan_of(FakeRenewalHost(left=timedelta(days=200), kubelet=ended))
    assert found.steps == ()
    assert "generate a new kubelet.conf" in found.manual_steps[0]


def test_configuration_is_parsed_as_written() -> None:
    given = {"host": "cp1", "roles": ["control_plane"], "address": "192.0.2.21", "endpoints": ["https://192.0.2.10"]}
    assert parse_config(json.dumps(given)).roles == ("control_plane",)
    for text in (None, "", "{", "[]", "7", "{}", json.dumps({**given, "more": 1})):
        with pytest.raises(InputError, match="certificate renewal configuration is not valid"):
            parse_config(text)


@pytest.mark.parametrize(
    ("report", "words", "failed"),
    [
        (timer_report.TimerReport(timer_report.NOTHING), "No certificate is due; ", False),
        (
            timer_report.TimerReport(timer_report.RENEWED, ("renew admin.conf (why)",)),
            "Done: renew admin.conf (why); the new certificates are served",
            False,
        ),
        (
            timer_report.TimerReport(timer_report.LATER, ("renew admin.conf",), "alice@laptop"),
            "another run is changing this cluster",
            False,
        ),
        (
            timer_report.TimerReport(timer_report.FAILED, reason="the quorum. Next: fix it"),
            "the quorum. Next: fix it",
            True,
        ),
        (
            timer_report.TimerReport(timer_report.NOTHING, manual_steps=("the kubelet",)),
            f"Manual action needed: the kubelet. Next: {MANUAL_COMMAND}",
            True,
        ),
    ],
)
def test_journal_lines(report: timer_report.TimerReport, words: str, failed: bool) -> None:
    certificates = FakeRenewalHost().facts().certificates
    assert words in "\n".join(timer_report.journal_lines(report, certificates))
    assert report.failed is failed
    text = timer_report.metrics(report, certificates, 5.0)
    assert f"quorum_kubeadm_certificate_renewal_last_run_failed {int(failed)}\n" in text
    assert "quorum_kubeadm_certificate_renewal_last_run_timestamp_seconds 5\n" in text
    assert f"first_end_timestamp_seconds {int((NOW + timedelta(days=10)).timestamp())}\n" in text


def test_expiry_metrics_of_the_report_are_updated() -> None:
    labels = '{name="apiserver",kind="leaf",path="/etc/kubernetes/pki/apiserver.crt"'
    other = 'quorum_kubeadm_certificate_not_after_seconds{name="apiserver-kubelet",kind="leaf",path="/x"} 7\n'
    text = (
        f"# TYPE quorum_kubeadm_certificate_not_after_seconds gauge\n{other}"
        f"quorum_kubeadm_certificate_not_after_seconds{labels}}} 5\n"
        f'quorum_kubeadm_certificate_served_is_file{labels},port="6443"}} 0\n'
    )
    certificates = FakeRenewalHost().facts().certificates
    end = int((NOW + timedelta(days=10)).timestamp())
    found = timer_report.update_report_metrics(text, certificates, served=False)
    assert found == text.replace("} 5", f"}} {end}")
    assert timer_report.update_report_metrics(text, certificates, served=True) == found.replace(
        'port="6443"} 0', 'port="6443"} 1'
    )

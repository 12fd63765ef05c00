# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The alerts: few, each with its host, the cause and the next command. docs/alerts.md has a section for each. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..common.commands import playbook_command

# PAGE wakes a person, TICKET waits for the morning. NONE is only sent on, to whoever notices its absence.
PAGE, TICKET, NONE = "page", "ticket", "none"
VERIFY, CERTIFICATES = playbook_command("verify"), playbook_command("certificates")
RENEW, SITE, BACKUP = playbook_command("renew_certificates"), playbook_command("site"), playbook_command("backup_etcd")
HOST, CLUSTER = "{{ $labels.instance }}", "{{ $labels.cluster }}"
DOCS = "docs/alerts.md"

# What exists nowhere else, by its name.
RECORDED = {
    # A member that does not answer counts as a voter.
    "quorum_kubeadm:etcd_voters": 'count by (cluster) (up{job="kube-etcd"})'
    ' - (sum by (cluster) (etcd_server_is_learner{job="kube-etcd"}) or count by (cluster) (up{job="kube-etcd"}) * 0)',
    # How many more members may fail. Below 0 the quorum is lost.
    "quorum_kubeadm:etcd_tolerance": '(count by (cluster) (etcd_server_has_leader{job="kube-etcd"} == 1'
    ' unless etcd_server_is_learner{job="kube-etcd"} == 1) or quorum_kubeadm:etcd_voters * 0)'
    " - floor(quorum_kubeadm:etcd_voters / 2) - 1",
    # On how many machines the virtual address is: exactly one.
    "quorum_kubeadm:vip_machines": "count by (cluster, address) (count by (cluster, address, instance)"
    ' (node_network_address_info{job="kube-machines"} and on (cluster, address) up{job="kube-vip"}))'
    ' or max by (cluster, address) (up{job="kube-vip"}) * 0',
}  # fmt: skip


@dataclass(frozen=True)
class Alert:
    name: str
    expression: str
    # How long it has to be so.
    lasting: str
    severity: str
    summary: str
    cause: str
    next_step: str

    def rule(self) -> dict[str, Any]:
        """As Prometheus reads it."""
        annotations = {
            "summary": self.summary,
            "cause": self.cause,
            "next": self.next_step,
            "page": f"{DOCS}#{self.name.lower()}",
        }
        waiting = {"for": self.lasting} if self.lasting else {}
        labels = {"severity": self.severity}
        return {"alert": self.name, "expr": self.expression, **waiting, "labels": labels, "annotations": annotations}


# Without certificates that sign themselves: nobody can verify them, so their end breaks nothing.
CERTIFICATE_LEFT = (
    'quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()'
)
ETCD_USED = 'etcd_mvcc_db_total_size_in_bytes{job="kube-etcd"} / etcd_server_quota_backend_bytes{job="kube-etcd"}'
_UNHEALTHY = "sum by (cluster) (max by (cluster, zone) (node_collector_unhealthy_nodes_in_zone))"
_CONTROLLERS = 'job=~"kube-controller-manager|kube-scheduler"'
# Of file systems on disks.
DISKS = 'fstype!~"tmpfs|ramfs|squashfs|iso9660|vfat|nfs.*|fuse.*"'


# The kubelet renews its own before the last tenth of their life, which can be short.
CERTIFICATE_YOUNG = f"{CERTIFICATE_LEFT} >= quorum_kubeadm_certificate_lifetime_seconds / 10"


def _ends_within(days: int) -> str:
    return f"{CERTIFICATE_LEFT} < {days} * 86400 unless {CERTIFICATE_YOUNG}"


API_ALERTS = (
    Alert("ApiUnavailable", 'max by (cluster) (up{job="kube-vip"}) == 0', "1m", PAGE,
          f"The API of {CLUSTER} does not answer at its virtual address",
          "No load balancer passes requests on to an API server that works", VERIFY),
    Alert("ApiRedundancyLost",
          'sum by (cluster) (up{job="kube-api"}) < 2 and count by (cluster) (up{job="kube-api"}) > 1', "5m", PAGE,
          f"Fewer than two API servers of {CLUSTER} answer",
          "The next failure stops the API", VERIFY),
    Alert("ApiServerDown", 'up{job="kube-api"} == 0', "5m", TICKET, f"The API server on {HOST} does not answer",
          "It has stopped, hangs, or cannot be reached at its own address", VERIFY),
    # Also what an interrupted upgrade has left out of service.
    Alert("ApiServerOutOfService",
          'label_replace(max by (cluster, server) (haproxy_server_status{proxy="kube_api",state="UP"}) == 0,'
          ' "instance", "$1", "server", "(.*)") and on (cluster, instance) up{job="kube-api"} == 1', "10m", TICKET,
          f"The API server on {HOST} answers, but the load balancers send it no requests",
          "Its /readyz fails, or an interrupted run has taken it out of service", VERIFY),
    Alert("ApiErrors", 'sum by (cluster) (rate(apiserver_request_total{code=~"5.."}[5m]))'
          " / sum by (cluster) (rate(apiserver_request_total[5m])) > 0.03", "10m", TICKET,
          f"{{{{ $value | humanizePercentage }}}} of the API requests of {CLUSTER} end with an error of the server",
          "Often etcd is slow, or a webhook does not answer", VERIFY),
    Alert("VipMissing", 'quorum_kubeadm:vip_machines == 0 and on (cluster) up{job="kube-vip"} == 0', "1m", PAGE,
          "No machine has the virtual address {{ $labels.address }}",
          "keepalived runs nowhere, or HAProxy works nowhere",
          "On each load balancer: systemctl status haproxy keepalived"),
    Alert("VipTwice", "quorum_kubeadm:vip_machines > 1", "1m", PAGE,
          "{{ $value }} machines have the virtual address {{ $labels.address }}",
          "The load balancers do not hear each other: a firewall drops VRRP (IP protocol 112)", VERIFY),
    Alert("LoadBalancerDown", 'up{job="kube-haproxy"} == 0', "5m", TICKET, f"HAProxy on {HOST} does not answer",
          "If the other one fails too, nobody reaches the API", f"On {HOST}: journalctl -u haproxy -n 50"),
)  # fmt: skip

ETCD_ALERTS = (
    Alert("EtcdQuorumLost", "quorum_kubeadm:etcd_tolerance < 0", "1m", PAGE,
          f"etcd of {CLUSTER} has lost its quorum: nothing can be written",
          "Fewer than a majority of the members work",
          f"Start the members that are down. Only if they are lost for good: {playbook_command('recover_quorum')}"),
    # A large machine boots for up to 20 minutes.
    Alert("EtcdNoToleranceLeft", "quorum_kubeadm:etcd_tolerance == 0 and quorum_kubeadm:etcd_voters >= 3", "20m", PAGE,
          f"The next etcd member of {CLUSTER} that fails stops the cluster", "A member is down for 20 minutes",
          f"Start it. If its machine is lost: {playbook_command('replace_node', node='NAME')}"),
    Alert("EtcdMemberDown", 'up{job="kube-etcd"} == 0 or etcd_server_has_leader{job="kube-etcd"} == 0', "5m", TICKET,
          f"The etcd member on {HOST} does not answer, or sees no leader",
          "It has stopped, or does not reach the others", VERIFY),
    Alert("EtcdSpace", f"{ETCD_USED} > 0.8", "10m", TICKET,
          f"etcd on {HOST} uses {{{{ $value | humanizePercentage }}}} of its space",
          "At 100 % it refuses all writes", "See docs/troubleshooting.md#no-space-in-etcd"),
    Alert("EtcdAlmostFull", f"{ETCD_USED} > 0.95", "5m", PAGE,
          f"etcd on {HOST} uses {{{{ $value | humanizePercentage }}}} of its space",
          "At 100 % it refuses all writes", "See docs/troubleshooting.md#no-space-in-etcd"),
    # Members send each other heartbeats every 100 ms.
    Alert("EtcdSlowDisk", "histogram_quantile(0.99, sum by (cluster, instance, le)"
          " (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.1", "10m", TICKET,
          f"The disk of etcd on {HOST} needs {{{{ $value | humanizeDuration }}}} for a write",
          "Leaders are lost and requests wait", f"On {HOST}, find what else writes to the disk: pidstat -d 5"),
)  # fmt: skip

NODE_ALERTS = (
    Alert("NobodyLeads", f"(sum by (cluster, job) (leader_election_master_status{{{_CONTROLLERS}}})"
          f" or sum by (cluster, job) (up{{{_CONTROLLERS}}}) * 0) == 0", "2m", PAGE,
          f"No {{{{ $labels.job }}}} of {CLUSTER} leads", "Nothing is scheduled or healed", VERIFY),
    Alert("ControllerDown", f"up{{{_CONTROLLERS}}} == 0", "15m", TICKET,
          f"{{{{ $labels.job }}}} on {HOST} does not answer", "It has stopped; another one does its work", VERIFY),
    Alert("MachineDown", 'up{job="kube-machines"} == 0', "5m", TICKET, f"The machine {HOST} does not answer",
          "It is off, cut off, or its node_exporter has stopped",
          f"If it is lost: {playbook_command('replace_node', node='NAME')}"),
    Alert("KubeletDown", 'up{job="kube-kubelet"} == 0', "5m", TICKET, f"The kubelet on {HOST} does not answer",
          "After about 6 minutes its pods are started elsewhere", f"On {HOST}: journalctl -u kubelet -n 50"),
    Alert("NodesNotReady", f"{_UNHEALTHY} > 0", "15m", TICKET, f"{{{{ $value }}}} nodes of {CLUSTER} are not ready",
          "Their kubelets do not report, or report a problem", VERIFY),
    Alert("ManyNodesNotReady",
          f"{_UNHEALTHY} / sum by (cluster) (max by (cluster, zone) (node_collector_zone_size)) > 1 / 3", "5m", PAGE,
          f"{{{{ $value | humanizePercentage }}}} of the nodes of {CLUSTER} are not ready",
          "Often a network, or the way from the nodes to the API", VERIFY),
    # The kubelet evicts pods until 10 % are free again, so a disk does not stay below that.
    Alert("DiskFull", f"node_filesystem_avail_bytes{{{DISKS}}} / node_filesystem_size_bytes{{{DISKS}}} < 0.15", "15m",
          TICKET, f"{{{{ $labels.mountpoint }}}} on {HOST} has {{{{ $value | humanizePercentage }}}} left",
          "The kubelet evicts pods at 10 %, and etcd stops at 0",
          f"On {HOST}: du -xh --max-depth=3 {{{{ $labels.mountpoint }}}} | sort -h | tail"),
    Alert("ClockWrong", "abs(node_timex_offset_seconds) > 0.5 or node_timex_sync_status == 0", "10m", TICKET,
          f"The clock of {HOST} is wrong, or nothing keeps it right",
          "Leases, tokens and certificates depend on it", f"On {HOST}: timedatectl status"),
)  # fmt: skip

UPKEEP_ALERTS = (
    Alert("BackupTooOld", "time() - max by (cluster, kind) (quorum_kubeadm_etcd_backup_newest_timestamp_seconds > 0)"
          " > max by (cluster, kind) (quorum_kubeadm_etcd_backup_old_after_seconds)", "5m", TICKET,
          f"The newest backup of {CLUSTER} ({{{{ $labels.kind }}}}) is {{{{ $value | humanizeDuration }}}} old",
          "Everything since then would be lost", BACKUP),
    Alert("BackupFailed", "quorum_kubeadm_etcd_backup_last_run_failed == 1"
          " or quorum_kubeadm_etcd_backup_copy_failed == 1"
          " or time() - quorum_kubeadm_etcd_backup_last_run_timestamp_seconds"
          " > quorum_kubeadm_etcd_backup_old_after_seconds", "1h", TICKET,
          f"Backups on {HOST} fail, or are not made{{{{ with $labels.destination }}}} at {{{{ . }}}}{{{{ end }}}}",
          "The run, or its copy at a destination, has failed, or the timer does not run",
          f"On {HOST}: journalctl -u quorum-kubeadm-etcd-backup -n 50"),
    Alert("CertificateEnds", _ends_within(30), "1h", TICKET,
          f"{{{{ $labels.name }}}} on {HOST} ends in {{{{ $value | humanizeDuration }}}}",
          "Nothing has renewed it", RENEW),
    Alert("CertificateEndsSoon", _ends_within(7), "1h", PAGE,
          f"{{{{ $labels.name }}}} on {HOST} ends in {{{{ $value | humanizeDuration }}}}",
          "What uses it stops then", RENEW),
    Alert("CertificateWrong", "quorum_kubeadm_certificate_served_is_file == 0 or quorum_kubeadm_certificate_sound == 0",
          "15m", TICKET, f"{{{{ $labels.name }}}} on {HOST} is not in order",
          "The port serves another certificate than the file has, or the file is missing, damaged or of another CA",
          CERTIFICATES),
    Alert("RenewalFailed", 'quorum_kubeadm_unit_failed{unit="quorum-kubeadm-certificates.service"} == 1', "1h", TICKET,
          f"{HOST} cannot renew its certificates by itself", "The journal says what a person has to do",
          f"On {HOST}: journalctl -u quorum-kubeadm-certificates -n 50"),
    Alert("OperationUnfinished", "quorum_kubeadm_operation_started_timestamp_seconds > 0"
          " or quorum_kubeadm_static_pod_stopped == 1", "1h", TICKET,
          f"An operation on {HOST} was not finished: {{{{ $labels.action }}}}{{{{ $labels.component }}}}",
          "A run was interrupted, and what it has stopped stays so, also after a reboot",
          "Run the playbook of that operation again: it continues there"),
    Alert("MonitoringBroken", "increase(prometheus_rule_evaluation_failures_total[15m]) > 0"
          " or increase(alertmanager_notifications_failed_total[15m]) > 0"
          " or alertmanager_cluster_members < max_over_time(alertmanager_cluster_members[1d])"
          " or node_textfile_scrape_error == 1"
          ' or time() - node_textfile_mtime_seconds{file=~".*/quorum_kubeadm_host.prom"} > 3600', "15m", TICKET,
          f"Something of the monitoring on {HOST} does not work",
          "Rules or notifications fail, the other monitor is away, or a host's own metrics are old",
          f"On {HOST}: journalctl -u 'quorum-kubeadm-*' -n 50"),
    Alert("Watchdog", "vector(1)", "", NONE, "The monitoring works", "This alert is always on",
          "Nothing. If it stops, the monitoring is down"),
)  # fmt: skip
ALERTS = (*API_ALERTS, *ETCD_ALERTS, *NODE_ALERTS, *UPKEEP_ALERTS)


def rules() -> dict[str, Any]:
    """The file of rules. It is the same for every cluster."""
    recorded = [{"record": name, "expr": expression} for name, expression in RECORDED.items()]
    return {
        "groups": [
            {"name": "quorum-kubeadm-recorded", "rules": recorded},
            {"name": "quorum-kubeadm", "rules": [alert.rule() for alert in ALERTS]},
        ]
    }

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of rules.yml, parsed once for all tests."""

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import alerts, rules

ALERTS = alerts()
RECORDED = {rule["record"]: rule["expr"] for group in rules()["groups"] for rule in group["rules"] if "record" in rule}

# A user's rule file, with templates that Jinja would reject or expand.
CUSTOM_RULES = """\
groups:
  - name: scheduling
    rules:
      - alert: SchedulerQueue
        expr: scheduler_pending_pods{queue="unschedulable"} >= 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} pods wait on {{ $labels.instance }} {{ 1 }} {% raw %}"
"""

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable, labels and annotations of add-ons. Preflight and verify need them even if there are no add-ons."""

from __future__ import annotations

VARIABLE = "kube_addons"

# Annotation on the Deployments of add-ons in the original format: the kinds of all their objects, in deletion order.
KINDS = "quorum.kubeadm/kinds"

# Until an add-on with this capability has initialized the nodes, the pods of the others cannot be scheduled.
CLOUD_PROVIDER = "cloud-provider"

# Set on every object of an add-on. The value is the add-on's name.
LABEL = "quorum.kubeadm/addon"
RECORD_LABEL = "quorum.kubeadm/addon-record"
RECORDS = "/api/v1/namespaces/kube-system/configmaps"

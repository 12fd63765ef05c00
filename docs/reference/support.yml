---
# The claims in the version table of docs/requirements.md. A claim appears only if its rows passed.
#   from     a section of tests/faults/results/details.md
#   row      the start of the first cell of the rows that support the claim; by default, all rows
#   version  a regular expression that finds the version, if it differs from the campaign's
#   column   the column that has the version, if it differs from row to row
- {text: installed, from: lifecycle, row: "`site` from"}
- {text: installed, from: colocated, row: "`site` from"}
- {text: "upgraded from {before}", from: upgrade, row: an undisturbed upgrade}
- {text: "upgraded from {before}", from: upgrades-stopped, row: the upgrade that was stopped}
- {text: "upgraded from {before}", from: alerts, row: an upgrade}
- {text: upgrade target, from: previews, version: '`upgrade` to (\S+)'}
- {text: backed up, from: lifecycle, row: "`backup_etcd`"}
- {text: backed up, from: secrets, row: "`backup_etcd`"}
- {text: backed up, from: released, row: "`backup_etcd`", version: &released 'kube_version=([\d.]+)'}
- {text: restored, from: lifecycle, row: "`restore_etcd`"}
- {text: restored, from: restore}
- {text: restored, from: released, row: "`restore_etcd`", version: *released}
- {text: certificates renewed, from: lifecycle, row: "`renew_certificates`"}
- {text: certificates renewed, from: renewal}
- {text: control plane node replaced, from: lifecycle, row: "`replace_node`"}
- {text: control plane node replaced, from: losses}
- {text: control plane node replaced, from: released, row: "`replace_node`", version: *released}
- {text: external etcd, from: external-etcd}
- {text: external etcd, from: losses-external}
- {text: external etcd, from: conformance, row: "3"}
- {text: upgraded with an external etcd, from: external-upgrade, row: "`upgrade` to"}
- {text: "[conformance tests](test-status.md#platforms)", from: conformance}
- {text: adopted, from: adoption, row: "4", column: Kubernetes}
- {text: VIP added, from: adoption, row: "5", column: Kubernetes}
- {text: containerd upgraded from 1.7, from: adoption, row: "9", column: Kubernetes}
- {text: upgraded from 1.32.3, from: adoption, row: "10", column: Kubernetes}
- {text: upgraded from 1.33.4, from: adoption, row: "11", column: Kubernetes}
- {text: control plane node lost, from: adoption, row: "13", column: Kubernetes}

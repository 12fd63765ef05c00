---
# What the table of versions in docs/requirements.md may say. from: the section of tests/faults/RESULTS.md that shows it.
# row: only its rows that begin like this. version: a pattern for it in the section, if it is not the campaign's own.
- {text: installed, from: lifecycle, row: "`site` from"}
- {text: installed, from: colocated, row: "`site` from"}
- {text: "upgraded from {before}", from: upgrade, row: an undisturbed upgrade}
- {text: "upgraded from {before}", from: upgrades-stopped, row: the upgrade that was stopped}
- {text: upgraded to it, from: previews, version: '`upgrade` to (\S+)'}
- {text: backed up, from: lifecycle, row: "`backup_etcd`"}
- {text: backed up, from: secrets, row: "`backup_etcd`"}
- {text: restored, from: lifecycle, row: "`restore_etcd`"}
- {text: restored, from: restore}
- {text: certificates renewed, from: lifecycle, row: "`renew_certificates`"}
- {text: certificates renewed, from: renewal}
- {text: a control plane replaced, from: lifecycle, row: "`replace_node`"}
- {text: a control plane replaced, from: losses}
- {text: with an external etcd, from: external-etcd}
- {text: with an external etcd, from: losses-external}
- {text: with an external etcd, from: conformance, row: "3"}
- {text: "[conformance tests](measurements.md#conformance)", from: conformance}

---
title: Upgrade options
description: These apply to the playbooks that upgrade or restart nodes.
options:
  upgrade_worker_stable_seconds:
    description: How long a worker must stay healthy before the next one starts.
    type: float
    default: 5
    minimum: 0
    metavar: SECONDS
  upgrade_allow_deprecated_apis:
    description: Continue even if clients still use APIs that the target version removes.
    type: bool
    default: false
    skips_check: true
  upgrade_record_directory:
    description: Directory on the Ansible host for the record of the run.
    type: path
    default_text: C(.upgrades) next to the inventory
    format: output_directory
    metavar: DIR
  upgrade_availability_file:
    description: JSON output of an availability prober, to include in the record.
    type: path
    metavar: FILE

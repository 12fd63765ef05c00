---
short_description: Compare the inventory with the running cluster
description: >-
  Lists every difference between the inventory and the running cluster, including manual changes to static pod manifests
  and kubelet files, and names the playbook that resolves it.
argument_specs:
  diff:
    short_description: Options of the diff playbook
    topic: Build and inspect
    position: 4
    guide: drift.md
    changes: Nothing.
    one_stage: only reads
    without_run_lock: changes no cluster
    examples: ansible-playbook quorum.kubeadm.diff -i cluster -e diff_fail=true
    unused_options: [addon_wait_seconds]
    options:
      diff_fail:
        description: Fail if there is a difference, or if something could not be compared.
        type: bool
        default: false
      diff_ignore:
        description: Shell patterns for differences that do not count, separated by commas.
        type: list
        elements: str
        metavar: PATTERNS
      output:
        description: Report format. V(json) prints one JSON document on a line that starts with C({"diff":).
        default: text
        choices: [text, json]
        aliases: [diff_output]
      output_file:
        aliases: [diff_output_file]

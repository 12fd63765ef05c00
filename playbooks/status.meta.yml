---
short_description: Show the state of the cluster on one screen
description: >-
  Shows versions, nodes, etcd, the VIP, disks, certificates, backups, unfinished operations and current problems. Works while the
  API or any machine is down, and succeeds whatever it finds.
argument_specs:
  status:
    short_description: Options of the status playbook
    topic: Build and inspect
    position: 8
    guide: diagnosis.md#show-the-status
    changes: Nothing.
    one_stage: only reads
    without_run_lock: changes no cluster
    examples: ansible-playbook quorum.kubeadm.status -i cluster
    options:
      output:
        description: Report format. V(json) prints one JSON document on a line that starts with C({"status":).
      output_file: {}

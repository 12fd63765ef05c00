---
short_description: Start encrypting Secrets on a running cluster
description: >-
  Enables encryption at rest on a cluster that was created without it: gives every API server the key, switches them to
  encrypted writes, rewrites every Secret, and checks the result in etcd. The API servers restart one at a time, twice.
argument_specs:
  enable_encryption:
    short_description: Options of the enable_encryption playbook
    topic: Certificates and keys
    position: 4
    guide: encryption.md#enable-encryption-on-a-running-cluster
    changes: The API server manifests, the encryption configuration, kubeadm-config, and the Secrets in etcd.
    check_mode: Print the state of each API server and the steps.
    notes: >-
      First set kube_control_plane_encryption_at_rest to true in the inventory. If the run is interrupted, run the same
      command again to resume. Encryption cannot be disabled again.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.enable_encryption -i cluster
    options:
      allow_downtime:
        aliases: [upgrade_allow_downtime]

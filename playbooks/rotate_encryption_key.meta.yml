---
short_description: Rotate the key that encrypts Secrets
description: >-
  Rotates the key that encrypts Secrets at rest: adds a new key, promotes it, rewrites every encrypted object, and drops
  the old key. The API servers restart one at a time.
argument_specs:
  rotate_encryption_key:
    short_description: Options of the rotate_encryption_key playbook
    topic: Certificates and keys
    position: 5
    guide: encryption.md#rotate-the-key
    changes: The encryption configuration on the control plane nodes, and the encrypted data in etcd.
    check_mode: Print the key names and the steps.
    notes: >-
      If the run is interrupted, run the same command again to resume. On a cluster with a single key, each run starts a
      new rotation.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.rotate_encryption_key -i cluster
    options:
      allow_downtime:
        aliases: [upgrade_allow_downtime]

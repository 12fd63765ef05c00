---
short_description: Add or remove external etcd members
description: >-
  Makes an external etcd cluster match the C(etcd) group: new machines join, and the members that you name leave.
argument_specs:
  scale_etcd:
    short_description: Options of the scale_etcd playbook
    topic: Add and remove machines
    position: 5
    guide: nodes.md#external-etcd
    changes: Everything that C(site) changes, and the machines that leave.
    check_mode: Print all findings and the plan.
    imports: [site]
    examples: ansible-playbook quorum.kubeadm.scale_etcd -i cluster
    options:
      etcd_remove:
        description: >-
          Members to remove, separated by commas. Their service is stopped and their data directory is renamed.
        type: str
        metavar: etcd4,etcd5
        selects: machines

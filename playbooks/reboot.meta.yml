---
short_description: Patch and reboot machines, one at a time
description: >-
  Drains, optionally patches, reboots and checks every kind of machine, with the same safety checks as an upgrade. etcd
  leadership and the VIP move away first. A second run resumes an interrupted one.
argument_specs:
  reboot:
    short_description: Options of the reboot playbook
    topic: Reboot and power off
    position: 1
    guide: maintenance.md#reboot-a-machine
    changes: Every machine, or every machine that you select, is taken out of service and rebooted in turn.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.reboot -i cluster -e reboot_upgrade_packages=true -e reboot_only_if_needed=true
    option_sets: [roll, drain, drain_aliases, gates, daemon_sets]
    options:
      nodes:
        description: Reboot only these machines, separated by commas. A name that starts with V(!) is excluded.
        type: list
        elements: str
        default_text: all
        metavar: cp1,w1
        source: extra_vars
        aliases: [reboot_hosts]
      reboot_only_if_needed:
        description: Reboot only machines on which installed updates are waiting for it.
        type: bool
        default: false
      reboot_upgrade_packages:
        description: Upgrade the OS packages after the drain. Kubernetes and containerd keep their versions.
        type: bool
        default: false
      roll_until:
        description: Stop after this machine. The same command without it continues with the others.
      roll_batch:
        aliases: [reboot_batch]
      allow_downtime:
        description: Accept API downtime with one control plane node, one load balancer, or fewer than three etcd members.
        aliases: [reboot_allow_downtime]
      reboot_resume:
        description: Skip the machines that an interrupted run has rebooted.
        type: bool
        default: true
        if_false: Also reboot the machines that an interrupted run has already rebooted.
      reboot_timeout:
        description: How long a machine may take to reboot and become healthy.
        type: int
        default: 1200
        minimum: 1
        metavar: SECONDS
      reboot_stable_seconds:
        description: How long a machine must stay healthy before it returns to service.
        type: float
        default: 15
        minimum: 0
        metavar: SECONDS

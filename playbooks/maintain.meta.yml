---
short_description: Run your own tasks on each machine while it is out of service
description: >-
  Takes every kind of machine out of service in turn, runs C(roll_drained_tasks) on it, and returns it once it is healthy.
  A failed task leaves its machine cordoned, and a second run resumes there. To also reboot, use C(reboot) with that option.
argument_specs:
  maintain:
    short_description: Options of the maintain playbook
    topic: Reboot and power off
    position: 2
    guide: maintenance.md#run-your-own-maintenance
    changes: Whatever your tasks change, on every machine that has them, or on those that you select.
    check_mode: Print all findings and the plan. The task files are only parsed.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.maintain -i cluster -e roll_drained_tasks=drivers.yml
    option_sets: [roll, drain, gates, daemon_sets]
    unused_options: [reboot_only_if_needed]
    options:
      roll_drained_tasks:
        description: Task files to run on each machine while it is out of service, separated by commas. Required.
      nodes:
        description: Process only these machines, separated by commas. A name that starts with V(!) is excluded.
        default_text: all
        source: extra_vars
      roll_until:
        description: Stop after this machine. The same command without it continues with the others.
      roll_batch: {}
      allow_downtime:
        description: Accept API downtime with one control plane node, one load balancer, or fewer than three etcd members.
      maintain_resume:
        description: Skip the machines on which an interrupted run has finished the same task files.
        type: bool
        default: true
        if_false: Also run the tasks on the machines that an interrupted run has already finished.
      maintain_timeout:
        description: How long a machine may take to become healthy after the tasks.
        type: int
        default: 600
        minimum: 1
        metavar: SECONDS
      maintain_stable_seconds:
        description: How long a machine must stay healthy before it returns to service.
        type: float
        default: 15
        minimum: 0
        metavar: SECONDS

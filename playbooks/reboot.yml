---
# Drains, optionally patches, reboots and checks every kind of machine, with the same safety checks as an upgrade. etcd leadership
# and the VIP move away first. A second run resumes an interrupted one.
# Changes: Every machine, or every machine that you select, is taken out of service and rebooted in turn.
#   --check                           Print all findings and the plan
#   -e nodes=cp1,w1                   Reboot only these machines, separated by commas (all)
#   -e reboot_only_if_needed=true     Reboot only machines on which installed updates are waiting for it
#   -e reboot_upgrade_packages=true   Upgrade the OS packages after the drain
#   -e roll_until=HOST                Stop after this machine
#   -e roll_batch=N                   Number or percentage of workers to take out of service at a time (1)
#   -e allow_downtime=true            Accept API downtime with one control plane node, one load balancer, or fewer than three etcd members
#   -e reboot_resume=false            Also reboot the machines that an interrupted run has already rebooted
#   -e reboot_timeout=SECONDS         How long a machine may take to reboot and become healthy (1200)
#   -e reboot_stable_seconds=SECONDS  How long a machine must stay healthy before it returns to service (15)
#   -e roll_pools=ingress,general     Inventory groups to process in this order, separated by commas
#   -e roll_only=ingress              Change only the machines in these inventory groups, separated by commas (all)
#   -e roll_batches=MAPPING           Batch size of each inventory group, as a mapping
#   -e roll_before_tasks=FILE         Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_drained_tasks=FILE        Task files to run on each machine while it is out of service, separated by commas
#   -e roll_after_tasks=FILE          Task files to run on each machine after it has returned to service, separated by commas
#   -e drain_policy=POLICY            What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS          Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS     Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete         What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS     How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph     Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS     How long a node's DaemonSet pods may take to become Ready again (600)
# It also accepts the options of verify.
# `make docs` generates this comment from reboot.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: reboot

- name: Plan
  ansible.builtin.import_playbook: phases/plan.yml
  vars:
    plan_step: reboot_plan
    plan_facts: power/facts
    plan_arguments:
      only_if_needed: "{{ lookup('quorum.kubeadm.option', 'reboot_only_if_needed') }}"
      upgrade_packages: "{{ lookup('quorum.kubeadm.option', 'reboot_upgrade_packages') }}"
      resume: "{{ lookup('quorum.kubeadm.option', 'reboot_resume') }}"
      stable_seconds: "{{ lookup('quorum.kubeadm.option', 'reboot_stable_seconds') }}"
    inspect_operation: power
    power_reboot_reasons: true
    power_updates: "{{ lookup('quorum.kubeadm.option', 'reboot_upgrade_packages') }}"

- name: Queue
  ansible.builtin.import_playbook: phases/record_queue.yml

- name: Reboot
  ansible.builtin.import_playbook: phases/roll.yml
  vars:
    roll_phase: Reboot
    roll_wrapper: reboot/machine
    service_after_drain: "{{ 'reboot/upgrade_packages' if lookup('quorum.kubeadm.option', 'reboot_upgrade_packages') else '' }}"
    service_stable_seconds: "{{ lookup('quorum.kubeadm.option', 'reboot_stable_seconds') }}"
    service_timeout: "{{ lookup('quorum.kubeadm.option', 'reboot_timeout') }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_reboot_recorded'] is undefined and groups['kube_roll'] is undefined }}"
    verify_running_version: true

- name: End
  ansible.builtin.import_playbook: phases/record_end.yml

# Deprecated names that still work. `make docs` generates this comment too.
#   -e reboot_hosts=cp1,w1                 Old name of nodes (all)
#   -e reboot_batch=N                      Old name of roll_batch (1)
#   -e reboot_allow_downtime=true          Old name of allow_downtime
#   -e upgrade_drain_policy=POLICY         Old name of drain_policy (fail)
#   -e upgrade_drain_seconds=SECONDS       Old name of drain_seconds (300)
#   -e upgrade_drain_wait_seconds=SECONDS  Old name of drain_wait_seconds (3600)
#   -e upgrade_drain_unmanaged=delete      Old name of drain_unmanaged (fail)

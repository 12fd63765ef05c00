---
# Takes every kind of machine out of service in turn, runs roll_drained_tasks on it, and returns it once it is healthy. A failed
# task leaves its machine cordoned, and a second run resumes there. To also reboot, use reboot with that option.
# Changes: Whatever your tasks change, on every machine that has them, or on those that you select.
#   --check                             Print all findings and the plan. The task files are only parsed
#   -e roll_drained_tasks=FILE          Task files to run on each machine while it is out of service, separated by commas
#   -e nodes=w1,w2                      Process only these machines, separated by commas (all)
#   -e roll_until=HOST                  Stop after this machine
#   -e roll_batch=N                     Number or percentage of workers to take out of service at a time (1)
#   -e allow_downtime=true              Accept API downtime with one control plane node, one load balancer, or fewer than three etcd members
#   -e maintain_resume=false            Also run the tasks on the machines that an interrupted run has already finished
#   -e maintain_timeout=SECONDS         How long a machine may take to become healthy after the tasks (600)
#   -e maintain_stable_seconds=SECONDS  How long a machine must stay healthy before it returns to service (15)
#   -e roll_pools=ingress,general       Inventory groups to process in this order, separated by commas
#   -e roll_only=ingress                Change only the machines in these inventory groups, separated by commas (all)
#   -e roll_batches=MAPPING             Batch size of each inventory group, as a mapping
#   -e roll_before_tasks=FILE           Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_after_tasks=FILE            Task files to run on each machine after it has returned to service, separated by commas
#   -e drain_policy=POLICY              What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS            Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS       Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete           What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS       How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph       Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS       How long a node's DaemonSet pods may take to become Ready again (600)
# It also accepts the options of verify.
# `make docs` generates this comment from maintain.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: maintain

- name: Plan
  ansible.builtin.import_playbook: phases/plan.yml
  vars:
    plan_step: reboot_plan
    plan_facts: power/facts
    plan_arguments:
      reboots: false
      resume: "{{ lookup('quorum.kubeadm.option', 'maintain_resume') }}"
      stable_seconds: "{{ lookup('quorum.kubeadm.option', 'maintain_stable_seconds') }}"
    inspect_operation: power

- name: Queue
  ansible.builtin.import_playbook: phases/record_queue.yml

- name: Maintain
  ansible.builtin.import_playbook: phases/roll.yml
  vars:
    roll_phase: Maintain
    roll_wrapper: reboot/machine
    service_stable_seconds: "{{ lookup('quorum.kubeadm.option', 'maintain_stable_seconds') }}"
    service_timeout: "{{ lookup('quorum.kubeadm.option', 'maintain_timeout') }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_reboot_recorded'] is undefined and groups['kube_roll'] is undefined }}"
    verify_running_version: true

- name: End
  ansible.builtin.import_playbook: phases/record_end.yml

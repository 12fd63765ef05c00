---
# Applies changed inventory settings to a running cluster, one node at a time, with the same safety checks as an upgrade. Covers
# API server, controller manager and scheduler flags, the KubeletConfiguration, and the kubelet and containerd services.
# Changes: Components that run with outdated settings. Every node, or every node that you name, is drained in turn.
#   --check                                   Print all findings and the plan
#   -e nodes=cp1,w1                           Restart only these nodes, separated by commas (all)
#   -e restart_pods=kube-apiserver            Static pods to restart even if their manifests are unchanged, separated by commas
#   -e restart_kubelet=true                   Restart the kubelet even if nothing changed
#   -e restart_containerd=true                Restart containerd even if nothing changed
#   -e roll_until=HOST                        Stop after this node, and leave the rest unchanged
#   -e roll_batch=N                           Number or percentage of workers to take out of service at a time (1)
#   -e allow_downtime=true                    Accept API downtime on a cluster with one control plane node, or two with stacked etcd
#   -e roll_pools=ingress,general             Inventory groups to process in this order, separated by commas
#   -e roll_only=ingress                      Change only the machines in these inventory groups, separated by commas (all)
#   -e roll_batches=MAPPING                   Batch size of each inventory group, as a mapping
#   -e roll_before_tasks=FILE                 Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_drained_tasks=FILE                Task files to run on each machine while it is out of service, separated by commas
#   -e roll_after_tasks=FILE                  Task files to run on each machine after it has returned to service, separated by commas
#   -e drain_policy=POLICY                    What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS                  Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS             Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete                 What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS             How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph             Ignore the gates of these add-ons, separated by commas
#   -e daemon_set_seconds=SECONDS             How long a node's DaemonSet pods may take to become Ready again (600)
#   -e upgrade_worker_stable_seconds=SECONDS  How long a worker must stay healthy before the next one starts (5)
#   -e upgrade_allow_deprecated_apis=true     Continue even if clients still use APIs that the target version removes
#   -e upgrade_record_directory=DIR           Directory on the Ansible host for the record of the run (.upgrades next to the inventory)
#   -e upgrade_availability_file=FILE         JSON output of an availability prober, to include in the record
#   -e serving_deny_others=true               Deny kubelet serving certificate requests that do not match the inventory
# It also accepts the options of verify.
# `make docs` generates this comment from rolling_restart.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: rolling_restart

- name: Plan
  ansible.builtin.import_playbook: phases/plan_nodes.yml
  vars:
    roll_operation: restart

- name: Nodes | Restart the nodes one at a time
  ansible.builtin.import_playbook: phases/roll_nodes.yml
  vars:
    roll_change: restart/node
    service_before_uncordon: "{{ 'restart/approve_serving' if kube_kubelet_serving_certificates | bool else '' }}"
    kube_control_plane_restart_pods: "{{ lookup('quorum.kubeadm.option', 'restart_pods') | quorum.kubeadm.as_list }}"
    __kube_control_plane_kept_etcd: "{{ __plan.plan.kept_etcd }}"
    # Certificates are left to the renew_certificates playbook.
    kube_control_plane_renew_certificates: false
    kubelet_restart: "{{ lookup('quorum.kubeadm.option', 'restart_kubelet') }}"

- name: Certificates | Approve the requests of restarted kubelets
  hosts: kube_control_plane
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Certificates | Approve the requests
      ansible.builtin.include_tasks: tasks/cluster/approve_serving.yml
      when: kube_kubelet_serving_certificates | bool

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"

- name: End | Complete the record
  hosts: "{{ groups['kube_upgrade_nodes'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Complete the record
      ansible.builtin.import_tasks: tasks/roll/end.yml

# Deprecated names that still work. `make docs` generates this comment too.
#   -e restart_nodes=cp1,w1                Old name of nodes (all)
#   -e upgrade_until=HOST                  Old name of roll_until
#   -e upgrade_batch=N                     Old name of roll_batch (1)
#   -e upgrade_allow_downtime=true         Old name of allow_downtime
#   -e upgrade_drain_policy=POLICY         Old name of drain_policy (fail)
#   -e upgrade_drain_seconds=SECONDS       Old name of drain_seconds (300)
#   -e upgrade_drain_wait_seconds=SECONDS  Old name of drain_wait_seconds (3600)
#   -e upgrade_drain_unmanaged=delete      Old name of drain_unmanaged (fail)

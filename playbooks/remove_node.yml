---
# Permanently removes machines of any kind, running or dead. Refuses to break etcd quorum, or to remove the last control plane
# node or the only load balancer.
# Changes: The removed machines, etcd membership and the load balancers.
#   --check                               Print all findings and the plan
#   -e nodes=cp2,cp3                      Exact inventory names of the machines, separated by commas (required)
#   -e remove_confirm_even=true           Continue even if an even number of etcd voters remains
#   -e remove_confirm_no_tolerance=true   Continue even if etcd cannot tolerate another failure afterwards
#   -e remove_confirm_local_volumes=true  Continue even if node-local PersistentVolumes or the last copies in Ceph are left behind
#   -e drain_policy=POLICY                What to do when a PodDisruptionBudget blocks an eviction: fail, wait or force (fail)
#   -e drain_seconds=SECONDS              Timeout for draining one node (300)
#   -e drain_wait_seconds=SECONDS         Drain timeout with drain_policy=wait, and for Rook and Longhorn pods (3600)
#   -e drain_unmanaged=delete             What to do with pods that no controller would recreate: fail or delete (fail)
#   -e addon_gate_seconds=SECONDS         How long to wait for the add-ons' gates, such as a healthy Ceph or a finished backup (3600)
#   -e addon_gates_skip=rook-ceph         Ignore the gates of these add-ons, separated by commas
# It also accepts the options of verify. Remove the machines from the inventory afterwards, or site will join them again.
# `make docs` generates this comment from remove_node.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: remove_node
    addresses_leaving: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='remove_node') }}"

- name: Plan | Check the machines to remove and the cluster
  hosts: >-
    {{ groups | quorum.kubeadm.removal_scope(lookup('quorum.kubeadm.option', 'nodes', playbook='remove_node'))
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  vars:
    removal_names: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='remove_node') }}"
    removal_replacement: ""
  tasks:
    - name: Plan | Plan the run and group the hosts
      ansible.builtin.import_tasks: tasks/removal/plan.yml

    - name: Plan | Check the monitors, which are reconfigured at the end
      ansible.builtin.import_tasks: tasks/cluster/check_stages.yml
      vars:
        later_stages:
          monitoring: "{{ __removal.schedule.monitors }}"

    - name: Plan | Silence the machines' alerts
      ansible.builtin.import_tasks: tasks/removal/silence.yml

- name: Check the local proxies
  ansible.builtin.import_playbook: phases/removal_proxies.yml

- name: Remove the machines
  ansible.builtin.import_playbook: phases/removal.yml
  vars:
    removal_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='remove_node') }}"

- name: Update the packet filters
  ansible.builtin.import_playbook: phases/removal_filters.yml
  vars:
    removal_nodes: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='remove_node') }}"

- name: Kubeconfig | Follow the control plane nodes
  hosts: "{{ [] if ansible_check_mode else (groups['kube_removal_proxy_nodes'] | default([]))[:1] }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Kubeconfig | Update the contexts
      ansible.builtin.import_tasks: tasks/cluster/update_contexts.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_due: "{{ __removal.schedule.due }}"
    verify_absent: "{{ __removal.schedule.retired }}"
    verify_scope: "{{ groups['kube_removal_report'] | default([]) }}"
    verify_hosts: "{{ groups['kube_removal_look'] | default([]) }}"
    verify_balancers: "{{ groups['kube_removal_first_rewrite'] | default([]) }}"
    verify_probe_pods: false

- name: Stop monitoring the removed machines
  ansible.builtin.import_playbook: monitoring.yml
  vars:
    __imported: true
    monitoring_hosts: "{{ groups['kube_removal_monitors'] | default([]) }}"

- name: Monitoring | Expire the silences
  hosts: "{{ groups['kube_removal_silences'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Monitoring | Expire the silences
      ansible.builtin.import_tasks: tasks/service/silence_end.yml

- name: Proxies | Report the nodes that keep the previous control plane nodes
  hosts: "{{ [] if ansible_check_mode else groups['kube_removal_proxy_nodes'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Proxies | Report them
      quorum.kubeadm.step:
        name: proxy_report
        args:
          missed: "{{ __removal_proxies.plan.missed }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e node=cp2,cp3  Old name of nodes (required)

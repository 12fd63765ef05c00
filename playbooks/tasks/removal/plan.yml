---
# Checks the machines to remove and the cluster, and registers the plan as __removal. Changes nothing.
#   removal_names         the machines to remove, separated by commas
#   removal_replacement   the machine that takes their place, or an empty string
- name: removal | plan | Take the run lock
  ansible.builtin.import_tasks: ../cluster/take_run_lock.yml

- name: removal | plan | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false

- name: removal | plan | Inspect the hosts
  ansible.builtin.import_tasks: ../inspect/hosts.yml
  vars:
    inspect_operation: removal
    origin_leaving: "{{ removal_names }}"

- name: removal | plan | Read the state of HAProxy
  quorum.kubeadm.lb_backend:
    state: queried
  register: __kube_lb_seen
  when: inventory_hostname in __cluster.load_balancers
  ignore_unreachable: true
  failed_when: false # the plan reports all problems together

- name: removal | plan | Group the hosts with a running kubelet
  ansible.builtin.group_by:
    key: kube_removal_kubelet
  when: __kube_preflight_node.node.units.kubelet.active | default('') == 'active'
  changed_when: false # changes only the in-memory inventory

- name: removal | plan | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    leases: true
    # The Node of a machine that was just lost or reset still looks alive, so wait for its Lease to go stale.
    settle_leases: "{{ removal_names | quorum.kubeadm.as_list | difference(groups['kube_removal_kubelet'] | default([])) }}"
    volumes_of: "{{ removal_names | quorum.kubeadm.as_list }}"
  register: __removal_cluster
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  failed_when: false # the plan reports this

- name: removal | plan | Check which pods can be evicted
  ansible.builtin.import_tasks: ../inspect/drains.yml
  vars:
    inspect_drained: >-
      {{ __removal_cluster.cluster.nodes | default([]) | map(attribute='name')
         | intersect(removal_names | quorum.kubeadm.as_list) }}

# A dead node is not drained, so no add-on can stop its removal.
- name: removal | plan | Check the installed add-ons
  ansible.builtin.import_tasks: ../addons/check_gates.yml
  vars:
    gates_nodes: "{{ removal_names | quorum.kubeadm.as_list | intersect(groups['kube_removal_kubelet'] | default([])) }}"
  when: __removal_cluster.cluster is defined and gates_nodes is truthy

- name: removal | plan | Plan the removal
  quorum.kubeadm.step:
    name: removal_plan
    args:
      names: "{{ removal_names }}"
      replacement: "{{ removal_replacement }}"
      groups: "{{ __cluster.members }}"
      monitors: "{{ __cluster.monitors }}"
      local_proxies: "{{ __cluster.local_proxies }}"
      vip: "{{ kube_vip }}"
      vip_url: "{{ __cluster.vip_url }}"
      local_proxy_url: "{{ __cluster.local_proxy_url }}"
      api_port: "{{ kube_api_bind_port }}"
      # Only a host that the user has set, which hostvars tells from the role's default. removal.yml replaces an automatic one.
      api_via: "{{ hostvars[inventory_hostname].kube_api_via | default(omit) }}"
      cluster: "{{ __removal_cluster }}"
      drains: "{{ __inspected_drains.blocked | default([]) }}"
      policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
      confirm_even: "{{ lookup('quorum.kubeadm.option', 'remove_confirm_even') }}"
      confirm_no_tolerance: "{{ lookup('quorum.kubeadm.option', 'remove_confirm_no_tolerance') }}"
      confirm_local_volumes: "{{ lookup('quorum.kubeadm.option', 'remove_confirm_local_volumes') }}"
      replace_working: "{{ lookup('quorum.kubeadm.option', 'replace_anew') }}"
  register: __removal
  run_once: true

- name: removal | plan | Find the manual changes that the replacement will lack
  ansible.builtin.include_tasks: ../diff/manual_changes.yml
  vars:
    manual_operation: replace
    manual_nodes: "{{ __removal.plan.machines | selectattr('state', '==', 'alive') | map(attribute='name') }}"
  when: removal_replacement is truthy

# With a replacement, the plan of site does this.
- name: removal | plan | Find manual changes to API servers that get other etcd endpoints
  ansible.builtin.include_tasks: ../diff/manual_changes.yml
  vars:
    manual_operation: etcd_servers
    manual_nodes: "{{ __cluster.control_planes | reject('in', removal_names | quorum.kubeadm.as_list) | list }}"
  when: removal_replacement is falsy and removal_names | quorum.kubeadm.as_list | intersect(__cluster.etcd_machines) is truthy

- name: removal | plan | Check that every local proxy keeps an API server while they restart
  ansible.builtin.include_tasks: ../cluster/check_proxies.yml
  vars:
    proxies_stopping: "{{ __removal.schedule.restarting }}"
    proxies_exempt: "{{ __removal.schedule.names }}"
  when: __cluster.local_proxies is truthy and proxies_stopping is truthy

- name: removal | plan | Group the hosts by the plan
  ansible.builtin.import_tasks: ../schedule.yml
  vars:
    schedule_members: "{{ __removal.members }}"

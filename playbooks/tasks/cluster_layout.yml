---
# The first task of every playbook: what all hosts need to know from the inventory, derived once.
- name: cluster_layout | Derive the cluster's layout
  quorum.kubeadm.cluster_layout:
    vip: "{{ kube_vip | default('') }}"
    endpoint: "{{ kube_control_plane_endpoint | default('') }}"
    api_port: "{{ kube_api_port | default(omit) }}"
    bind_port: "{{ kube_api_bind_port | default(omit) }}"
    leaving: "{{ removal_nodes | default(omit) }}"
    etcd_leaving: "{{ site_etcd_remove | default(omit) }}"
    version: "{{ kube_version | default(omit) }}"
    version_is_explicit: "{{ version_required_by is defined }}"
  register: __layout
  run_once: true

# With `ansible_host: 192.0.2.2{{ inventory_hostname | last }}`, a task that node2 delegates to node1 would run on node2.
- name: cluster_layout | Replace templates in addresses by their values
  ansible.builtin.add_host:
    name: "{{ __member.key }}"
    ansible_host: "{{ __member.value }}"
  loop: "{{ __layout.templated_hosts | dict2items }}"
  loop_control:
    loop_var: __member
  changed_when: false # in this run's memory only
  run_once: true

- name: cluster_layout | Keep the cluster's version if kube_version is not set
  ansible.builtin.include_tasks: cluster_version.yml
  when: __layout.hosts_without_version | length > 0
  run_once: true

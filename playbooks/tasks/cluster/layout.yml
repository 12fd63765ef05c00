---
- name: cluster | layout | Derive the cluster's layout
  quorum.kubeadm.step:
    name: cluster_layout
    args:
      vip: "{{ kube_vip | default('') }}"
      endpoint: "{{ kube_control_plane_endpoint | default('') }}"
      api_port: "{{ kube_api_port | default(omit) }}"
      bind_port: "{{ kube_api_bind_port | default(omit) }}"
      local_proxy: "{{ kube_local_proxy | default(omit) }}"
      local_proxy_port: "{{ kube_local_proxy_port | default(omit) }}"
      playbook: "{{ start_playbook | default(omit) }}"
      detects: "{{ layout_detects | default(omit) }}"
      leaving: "{{ removal_nodes | default(omit) }}"
      etcd_leaving: "{{ site_etcd_remove | default(omit) }}"
      version: "{{ kube_version | default(omit) }}"
      version_is_explicit: "{{ version_required_by is defined }}"
      kubeconfig: >-
        {{ omit if version_required_by is defined or version_snapshot is defined or version_unused is defined
           else kube_kubeconfig | default(omit) }}
      user_kubeconfig: "{{ kube_kubeconfig | default(omit) if start_playbook is defined else omit }}"
  register: __cluster
  run_once: true

# The step describes them: other spellings, rendered addresses, the version and the defaults of load balancers.
- name: cluster | layout | Set the variables of single hosts
  ansible.builtin.add_host: "{{ __member }}"
  loop: "{{ __cluster.host_variables }}"
  loop_control:
    loop_var: __member
    label: "{{ __member.name }}"
  changed_when: false # changes only the in-memory inventory
  run_once: true

- name: cluster | layout | Read the cluster's version from the hosts
  ansible.builtin.include_tasks: version.yml
  when: __cluster.hosts_without_version is truthy and __cluster.version is falsy and version_unused is not defined
  run_once: true

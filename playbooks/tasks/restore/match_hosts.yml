---
# The end of every restore: makes what etcd stores about the hosts match them. Run it on all nodes, before any joins.
#   reconcile_source   optional: the control plane whose settings are stored
- name: restore | match_hosts | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false

- name: restore | match_hosts | Read the record and the pod network
  quorum.kubeadm.reconcile_step:
    state: queried
  register: __reconcile_node
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - a lost machine must not keep the restore from finishing

- name: restore | match_hosts | Choose the control plane node that the cluster must match
  quorum.kubeadm.step:
    name: reconcile_plan
    args:
      control_planes: "{{ __cluster.control_planes }}"
      nodes: "{{ reconcile_source | default(omit, true) }}"
      provider: "{{ kube_cni }}"
  register: __reconcile
  run_once: true

- name: restore | match_hosts | Update the cluster
  when: inventory_hostname == __reconcile.plan.source
  block:
    - name: restore | match_hosts | Store the running settings, the CAs and the endpoint
      quorum.kubeadm.reconcile_step:
        state: reconciled
        config: "{{ __kube_control_plane_init_documents }}"
        endpoint:
          vip: "{{ kube_vip }}"
          port: "{{ kube_api_port | int }}"
          server: "{{ __kube_control_plane_endpoint }}"
          proxy_port: "{{ kube_local_proxy_port | int if __cluster.local_proxy_url else omit }}"
      register: __reconciled
      vars:
        kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"

    - name: restore | match_hosts | Show what has changed
      ansible.builtin.debug:
        # One block of text: in a list, Ansible would wrap the commands.
        msg: "{{ (__reconciled.steps + __reconciled.notes) | join('\n') or 'The stored settings match ' ~ inventory_hostname }}"

    - name: restore | match_hosts | Replace the snapshot's flannel with Cilium
      ansible.builtin.include_tasks: cilium.yml
      when: __reconcile.plan.network == 'cilium'

- name: restore | match_hosts | Move the node's pods into its restored subnet
  quorum.kubeadm.reconcile_step:
    state: moved
    subnets: "{{ hostvars[__reconcile.plan.source].__reconciled.subnets[inventory_hostname] | default([]) }}"
  register: __reconcile_moved
  when: __reconcile_node.node.cni | default('') == 'flannel'

# After the moves, because flannel rewrites its Node's annotations when it starts with the restored subnet.
- name: restore | match_hosts | Make flannel route to the restored subnets
  quorum.kubeadm.reconcile_step:
    state: announced
  register: __reconcile_announced
  when: inventory_hostname == __reconcile.plan.source

- name: restore | match_hosts | Show the notes about pod subnets
  ansible.builtin.debug:
    msg: "{{ __notes | join('\n') }}"
  when: __notes is truthy
  vars:
    __notes: "{{ __reconcile_moved.notes | default([]) + __reconcile_announced.notes | default([]) }}"

- name: restore | match_hosts | Delete the record, and the configuration of another pod network
  quorum.kubeadm.reconcile_step:
    state: finished
    network: "{{ __reconcile.plan.network }}"
  when: __reconcile_node.node is defined

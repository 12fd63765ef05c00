---
# Restarts another tool's etcd member as a static pod on a control plane, or as the role's service on a dedicated machine.
# A member that an interrupted run has left down is started without a check, because etcd may have no quorum without it.
- name: adopt | etcd_member | Check the quorum, and transfer leadership
  ansible.builtin.include_tasks: ../service/leave.yml
  vars:
    service_stops: [etcd]
    service_etcd_member: "{{ __inputs.etcd_member }}"
  when: __inputs.is_gated

- name: adopt | etcd_member | Load the control plane settings
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    public: true
    rolespec_validate: false
  when: not __cluster.external_etcd

- name: adopt | etcd_member | Write the new service
  when: __cluster.external_etcd
  block:
    - name: adopt | etcd_member | Record that the service changes
      quorum.kubeadm.adopt_node:
        state: etcd_switching

    - name: adopt | etcd_member | Configure the service
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        rolespec_validate: false

- name: adopt | etcd_member | Restart the member, and wait until it is healthy
  quorum.kubeadm.adopt_node:
    state: etcd_converted
    member: "{{ inventory_hostname }}"
    url: "{{ __inputs.etcd_url }}"
    config: "{{ [] if __cluster.external_etcd else __kube_control_plane_init_documents }}"

- name: adopt | etcd_member | Return the member to service
  ansible.builtin.include_tasks: ../service/return.yml
  vars:
    service_stops: [etcd]

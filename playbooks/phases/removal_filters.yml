---
# Internal: a phase of remove_node and replace_node. It has hosts only if a packet filter admits a machine that has left.

- name: Packet filter | Stop admitting the removed machines
  hosts: "{{ groups['kube_removal_filters'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Packet filter | Update it
      ansible.builtin.include_tasks: ../tasks/cluster/packet_filter.yml
      vars:
        packet_filter_plan:
          change:
            state: updated
            forget: "{{ removal_nodes | quorum.kubeadm.as_list }}"

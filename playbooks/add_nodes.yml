---
# Joins machines that are new in the inventory. It runs site on only those machines and the hosts that they affect.
# Changes: The new machines, the load balancers and local proxies if a control plane node joins, and the API servers if an etcd
# machine joins.
#   --check         Print all findings and the plan
#   -e nodes=w4,w5  Exact inventory names of the new machines, separated by commas (required)
# It also accepts the options of site.
# `make docs` generates this comment from add_nodes.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: add_nodes

- name: Nodes | Check the names of the machines
  hosts: localhost
  connection: local
  gather_facts: false
  any_errors_fatal: true
  vars:
    __unknown: "{{ groups | quorum.kubeadm.unknown_names(lookup('quorum.kubeadm.option', 'nodes', playbook='add_nodes')) }}"
  tasks:
    - name: Nodes | Check the names
      quorum.kubeadm.step:
        name: message
        args:
          what: >-
            {{ 'No host in kube_control_plane, kube_node, kube_lb or etcd is named exactly ' ~ __unknown | join(', ')
               if __unknown else 'No machine was named' }}. Nothing was changed
          next: ["Put the new machines into the inventory's groups, then run ", {playbook: add_nodes, options: {nodes: [NAME, NAME]}}]
      when: __unknown | length > 0 or lookup('quorum.kubeadm.option', 'nodes', playbook='add_nodes') | quorum.kubeadm.as_list is falsy

- name: Nodes | Join the machines
  ansible.builtin.import_playbook: site.yml
  vars:
    __imported: true
    site_hosts: >-
      {{ groups | quorum.kubeadm.join_scope(lookup('quorum.kubeadm.option', 'nodes', playbook='add_nodes'), hostvars | default({}))
         | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
    site_new: "{{ lookup('quorum.kubeadm.option', 'nodes', playbook='add_nodes') | quorum.kubeadm.as_list }}"
    # A CA rotation cannot finish without a load balancer.
    lock_during_rotation: "{{ site_new is subset(__cluster.load_balancers | difference(__cluster.nodes)) }}"

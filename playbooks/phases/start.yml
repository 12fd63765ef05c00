---
# Internal: the first plays of every playbook. Validates the options and derives the cluster's layout. Changes no host.
#   start_playbook        the playbook whose argument specification applies
#   __groups_optional     the inventory may list the nodes without groups
#   version_required_by   the name of a playbook that needs an explicit kube_version
#   version_required_on   the hosts of that playbook
#   version_unused        do not look up the cluster's version, which needs SSH if a control plane is down
#   __imported            true if another playbook has imported this one, and so has already run these plays
# addresses.yml has two more variables.

- name: Start | Validate the options
  hosts: >-
    {{ [] if __imported | default(false)
       else ['all'] if __groups_optional | default(false) and 'kube_control_plane' not in groups
       else ['kube_control_plane', 'kube_lb', 'kube_node', 'etcd', 'kube_monitor'] | select('in', groups) | list }}
  gather_facts: false
  any_errors_fatal: true
  run_once: true
  tasks:
    - name: Start | Validate the options
      quorum.kubeadm.step:
        name: playbook_options
        args:
          playbook: "{{ start_playbook }}"
      register: __options

    - name: Start | Stop here unless the run selects tags
      ansible.builtin.meta: end_play
      when: ansible_run_tags | list + ansible_skip_tags | list == ['all']

    # This is the only task that the tags of a user's playbook cannot skip by accident.
    - name: Start | Warn if tags skip the playbook
      quorum.kubeadm.step:
        name: playbook_options
        args:
          playbook: "{{ start_playbook }}"
          tags_only: true
      tags: [always]

# This play loads no role, so kube_version has no default here. Hosts that lack the variable get this play's value.
- name: Start | Require a target version
  hosts: "{{ version_required_on | default([]) }}"
  gather_facts: false
  tasks:
    - name: Start | Stop if kube_version is not set
      ansible.builtin.import_tasks: ../tasks/cluster/layout.yml

- name: Start | Derive the cluster's layout
  ansible.builtin.import_playbook: layout.yml
  vars:
    layout_detects: true

- name: Start | Detect the machines' addresses
  ansible.builtin.import_playbook: addresses.yml

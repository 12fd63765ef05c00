---
# Internal: a phase of site. Fails if a node runs with old settings, which only rolling_restart applies.

- name: Nodes | Report nodes that need a restart
  hosts: "{{ groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Nodes | Fail if a service runs with old settings
      ansible.builtin.assert:
        that: __outcome.outdated_units[inventory_hostname] is falsy
        fail_msg: >-
          {{ __outcome.outdated_units[inventory_hostname] | join(' and ') }} on {{ inventory_hostname }} must restart to use
          the new settings. site does not restart running nodes, because it would restart all of them at once. Next:
          ansible-playbook quorum.kubeadm.rolling_restart -i {{ ansible_inventory_sources | map('quote') | join(' -i ') }}
        quiet: true

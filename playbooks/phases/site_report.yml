---
# Internal: a phase of site. Fails if a node runs with old settings, which only rolling_restart applies.

- name: Nodes | Report nodes that need a restart
  hosts: "{{ groups['kube_site_prepare'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Nodes | Fail if a service runs with old settings
      quorum.kubeadm.step:
        name: message
        args:
          what: >-
            {{ __outcome.outdated_units[inventory_hostname] | join(' and ') }} on {{ inventory_hostname }} must restart to use
            the new settings. site does not restart running nodes, because it would restart all of them at once
          next: [{playbook: rolling_restart}]
      when: __outcome.outdated_units[inventory_hostname] is truthy

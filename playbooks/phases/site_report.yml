---
# Internal: a phase of site. Fails if a node runs with old settings, which only rolling_restart applies.
# Otherwise, prints how to reach the cluster.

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
          fail: "{{ not ansible_check_mode }}"
      when: __outcome.outdated_units[inventory_hostname] is truthy

- name: Verify | Show how to reach the cluster
  hosts: "{{ [] if __imported | default(false) or ansible_check_mode else groups['kube_site_present'] | default([]) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Verify | Print the commands and the next steps
      quorum.kubeadm.step:
        name: site_report
        args:
          cluster: "{{ __cluster.layout }}"
          kubeconfig: "{{ kube_kubeconfig }}"
          api_via: "{{ kube_api_via }}"
          is_full: "{{ __kube_preflight_plan.plan.joined is truthy }}"
      delegate_to: "{{ __site.seed }}"
      run_once: true

---
# Internal: the part of the plan of remove_node and replace_node that reads the nodes with a local proxy. It has hosts only if a
# control plane leaves. Changes nothing.

- name: Plan | Check the local proxies
  hosts: "{{ groups['kube_removal_proxy_nodes'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Plan | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false

    - name: Plan | Plan the update of the proxies
      quorum.kubeadm.step:
        name: removal_proxies
        args:
          proxies: "{{ __removal.proxies }}"
      register: __removal_proxies
      run_once: true
      any_errors_fatal: true

    - name: Plan | Check that the proxies that cannot be updated keep an API server
      ansible.builtin.include_tasks: ../tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: "{{ __removal_proxies.plan.stopping }}"
        proxies_permanently: true
        proxies_exempt: "{{ __removal_proxies.plan.exempt }}"
      when: proxies_stopping is truthy

    - name: Plan | Group the hosts
      ansible.builtin.import_tasks: ../tasks/schedule.yml
      vars:
        schedule_members: "{{ __removal_proxies.members }}"

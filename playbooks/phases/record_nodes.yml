---
# Internal: starts the record of the run that plan_nodes.yml has planned. Changes no host.

- name: Record | Start the record of the run
  hosts: "{{ groups['kube_upgrade_nodes'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Record | Start the record
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: started
          path: >-
            {{ lookup('quorum.kubeadm.option', 'upgrade_record_directory',
                      default=lookup('quorum.kubeadm.record_directory', '.upgrades', kube_cluster_name)) }}/{{
               now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ kube_version | quorum.kubeadm.as_version }}
          cluster: "{{ kube_cluster_name }}"
          plan: "{{ __plan.plan }}"
          findings: "{{ __plan.findings }}"
      register: __upgrade_record
      when: __plan.members is truthy
      run_once: true

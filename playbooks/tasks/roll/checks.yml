---
# Runs the checks that need the plan of phases/plan_nodes.yml, and then starts the record of the run. Changes no host.
- name: roll | checks | Find the manual changes that this run discards
  ansible.builtin.import_tasks: ../diff/manual_changes.yml
  vars:
    manual_operation: "{{ roll_operation }}"
    manual_nodes: "{{ __plan.plan.todo }}"
  when: roll_operation in ['upgrade', 'restart']

- name: roll | checks | Check the settings of the nodes
  ansible.builtin.import_tasks: ../cluster/check_stages.yml
  vars:
    later_stages:
      node_settings: "{{ __plan.plan.todo }}"

- name: roll | checks | Check that no admission policy denies kubeadm's updates
  quorum.kubeadm.kube_apply:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    objects: "{{ __plan.plan.updates }}"
  check_mode: true
  changed_when: false # a dry run
  when: __plan.plan.runs_kubeadm and __plan.plan.updates is truthy
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: roll | checks | Check that kubeadm and the kubelets accept the settings
  ansible.builtin.include_tasks: ../restart/checks.yml
  when: roll_operation == 'restart' and inventory_hostname in __plan.plan.todo

- name: roll | checks | Start the record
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

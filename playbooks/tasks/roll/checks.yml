---
# The checks that follow the plan of phases/plan_nodes.yml. Changes nothing.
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

---
- name: roll | safety_check | Check that it is safe to stop the control plane
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false

- name: roll | safety_check | Record the result
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: gate
      summary: "{{ __kube_control_plane_gate.arithmetic | default('') }}"
      results: ["{{ __kube_control_plane_gate }}"]

---
- name: roll | record_check | Record the safety check
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: gate
      summary: "{{ __kube_control_plane_gate.arithmetic | default('') }}"
      results: ["{{ __kube_control_plane_gate }}"]
  when: __service.checks_control_plane

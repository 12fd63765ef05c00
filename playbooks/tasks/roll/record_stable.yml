---
- name: roll | record_stable | Record that the node is stable
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: kubelet, settled
      summary: "{{ __kubelet_settled.seconds | default(0) }} s until stable"
      results: ["{{ __kubelet_settled }}"]
  when: __service.awaits == 'kubelet'

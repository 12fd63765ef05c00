---
- name: roll | record_return | Record that the node is finished
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: finished
      summary: back in service
      results: ["{{ __service_uncordon }}"]

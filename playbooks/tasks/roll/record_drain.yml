---
- name: roll | record_drain | Record the drain
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: drained
      summary: "{{ __service_drain.evicted | default([]) | length }} pods evicted"
      results: ["{{ __service_drain }}"]

---
- name: roll | end | Complete the record
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: done
      path: "{{ __upgrade_record.path }}"
      nodes: "{{ ansible_play_hosts }}"
      availability_file: "{{ lookup('quorum.kubeadm.option', 'upgrade_availability_file') }}"
  run_once: true

---
# Internal: the end of reboot and maintain. Until now, a second run has to know that these machines are finished.

- name: End | Delete the records of the run
  hosts: "{{ groups['kube_reboot_recorded'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Delete the record
      quorum.kubeadm.machine_step:
        step: forget

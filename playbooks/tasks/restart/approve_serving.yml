---
# A kubelet that has just switched to certificates from the cluster's CA serves nothing until its request is approved.
- name: restart | approve_serving | Approve the kubelet's serving certificate
  ansible.builtin.import_tasks: ../cluster/approve_serving.yml
  vars:
    serving_expected: "{{ ansible_play_batch }}"
    serving_stores_names: false # done once, after the last node

---
# The start of enable_encryption and rotate_encryption_key, up to their plans.
- name: encryption | inspect | Take the run lock
  ansible.builtin.import_tasks: ../cluster/take_run_lock.yml

- name: encryption | inspect | Return the API server of an interrupted run to service
  ansible.builtin.import_tasks: resume.yml

- name: encryption | inspect | Check for unfinished operations
  ansible.builtin.import_tasks: ../cluster/read_unfinished.yml

- name: encryption | inspect | Read the nodes of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  register: __encryption_cluster
  delegate_to: "{{ kube_api_via }}"
  run_once: true

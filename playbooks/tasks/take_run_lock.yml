---
# The first tasks of every playbook that changes a cluster. A playbook that another one imports has the lock already.
- name: take_run_lock | Derive the cluster's layout
  ansible.builtin.import_tasks: cluster_layout.yml

- name: take_run_lock | Check the options of later stages
  ansible.builtin.assert:
    that: __refusal | length == 0
    fail_msg: "{{ __refusal }}"
    quiet: true
  vars:
    __refusal: "{{ {'options': [inventory_hostname]} | quorum.kubeadm.stage_refusal(hostvars) }}"
  run_once: true

- name: take_run_lock | Check whether the controller reaches the API servers
  quorum.kubeadm.api_route:
    endpoints: "{{ __cluster.api_urls }}"
  register: __api_route
  run_once: true

- name: take_run_lock | Take the cluster's lock
  quorum.kubeadm.run_lock:
    kubeconfig: "{{ kube_kubeconfig if kube_api_via == 'localhost' else '' }}"
    endpoints: "{{ __cluster.api_urls }}"
  run_once: true

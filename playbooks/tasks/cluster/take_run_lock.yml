---
# Every playbook that changes a cluster starts with this. An imported playbook finds that the run already holds the lock.
# The lock also refuses a playbook that an unfinished CA rotation does not permit.
#   lock_during_rotation   optional: true to leave that to the check of the hosts' records
- name: cluster | take_run_lock | Find the route to the API
  ansible.builtin.import_tasks: api_route.yml

- name: cluster | take_run_lock | Take the cluster's lock
  quorum.kubeadm.run_lock:
    kubeconfig: "{{ kube_kubeconfig if kube_api_via == 'localhost' else '/etc/kubernetes/admin.conf' }}"
    via: "{{ [] if kube_api_via == 'localhost' else [kube_api_via] + __cluster.control_planes }}"
    endpoints: "{{ __cluster.api_urls }}"
    playbook: "{{ omit if lock_during_rotation | default(false) else __options.playbook | default('') }}"
  run_once: true

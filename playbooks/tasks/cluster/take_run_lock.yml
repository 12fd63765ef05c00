---
# Every playbook that changes a cluster starts with this. An imported playbook finds that the run already holds the lock.
#   __during_ca_rotation  true if the playbook may run while a CA rotation is unfinished. It must not join machines, or regenerate
#                         certificates or the controller manager's manifest
- name: cluster | take_run_lock | Find the route to the API
  ansible.builtin.import_tasks: api_route.yml

- name: cluster | take_run_lock | Take the cluster's lock
  quorum.kubeadm.run_lock:
    kubeconfig: "{{ kube_kubeconfig if kube_api_via == 'localhost' else '/etc/kubernetes/admin.conf' }}"
    via: "{{ [] if kube_api_via == 'localhost' else [kube_api_via] + __cluster.control_planes }}"
    endpoints: "{{ __cluster.api_urls }}"
    during_ca_rotation: "{{ __during_ca_rotation | default(false) }}"
  run_once: true

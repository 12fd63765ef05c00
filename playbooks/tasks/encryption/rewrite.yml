---
# Writes every object again, and then counts which keys the values in etcd use.
- name: encryption | rewrite | Write every object again
  quorum.kubeadm.encryption_rewrite:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    resources: "{{ __encryption_seen.resources }}"
  register: __encryption_rewritten
  delegate_to: "{{ kube_api_via }}"
  run_once: true

- name: encryption | rewrite | Find a host that can query etcd
  ansible.builtin.import_tasks: ../cluster/responding_host.yml
  vars:
    responding_candidates: "{{ __cluster.etcd_hosts }}"

- name: encryption | rewrite | Count the values in etcd by key
  quorum.kubeadm.encryption_stored:
    endpoints: "{{ __cluster.etcd_urls }}"
    resources: "{{ __encryption_seen.resources }}"
  register: __encryption_stored
  # Ansible resolves delegate_to even if a wrapper's `when` skips this playbook.
  delegate_to: "{{ __responding.host | default('localhost') }}"
  run_once: true

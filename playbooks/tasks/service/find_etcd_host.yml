---
# An external etcd with one member down can still do without a control plane.
- name: service | find_etcd_host | Find a host that can query the external etcd
  ansible.builtin.import_tasks: ../cluster/responding_host.yml
  vars:
    responding_candidates: "{{ __cluster.etcd_hosts }}"

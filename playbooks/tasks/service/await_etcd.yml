---
- name: service | await_etcd | Wait until the etcd member is healthy
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
    hashes: false
  register: __service_etcd
  until: inventory_hostname in __service_etcd.etcd.members | default([]) | selectattr('healthy') | map(attribute='name')
  retries: "{{ 60 * kube_timeout_factor | default(1) | int }}"
  delay: 2

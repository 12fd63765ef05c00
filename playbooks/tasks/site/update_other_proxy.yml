---
# Preflight has not checked this host, so the run only updates a proxy that already belongs to this cluster.
- name: site | update_other_proxy | Read the host's facts
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    rolespec_validate: false

- name: site | update_other_proxy | Update the proxy of a host that responds
  when: __kube_preflight_node.node is defined
  vars:
    __proxy: "{{ __kube_preflight_node.node.origin.haproxy | default({}, true) }}"
    __is_own_proxy: >-
      {{ __proxy.local_port | default(0) > 0 and not __proxy.serves_vip and __proxy.ca_pem | trim == __site.ca_pem | trim }}
  block:
    - name: site | update_other_proxy | Configure HAProxy
      ansible.builtin.import_tasks: ../cluster/configure_haproxy.yml
      vars:
        haproxy_ca: "{{ __site.ca_pem }}"
        haproxy_second_endpoint: "{{ __site.second_endpoint }}"
      when: __is_own_proxy

    - name: site | update_other_proxy | Record that the host needs no repair
      ansible.builtin.group_by:
        key: kube_site_updated_proxies
      changed_when: false # changes only the in-memory inventory
      when: __is_own_proxy or __kube_preflight_node.node.kubernetes.kubelet_conf is falsy

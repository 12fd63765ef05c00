---
# Gives this node's proxy the control planes of the current layout. Only the first host of the group has run the removal's plan.
- name: removal | update_proxy | Configure HAProxy
  ansible.builtin.import_tasks: ../cluster/configure_haproxy.yml
  vars:
    __planned: "{{ hostvars[groups['kube_removal_proxy_nodes'][0]].__removal }}"
    # During a CA rotation, the node's own bundle is the right one.
    haproxy_ca: "{{ __kube_preflight_node.node.origin.haproxy.ca_pem or __planned.plan.ca_pem }}"
    haproxy_second_endpoint: "{{ __planned.second_endpoint }}"

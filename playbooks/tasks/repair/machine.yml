---
- name: repair | machine | Carry out the repairs
  quorum.kubeadm.machine_step:
    step: repair
    repairs: "{{ __inputs.repairs }}"
  when: __inputs.repairs | default([]) is truthy

- name: repair | machine | Give the local proxy the current control plane nodes
  ansible.builtin.include_tasks: ../cluster/configure_haproxy.yml
  vars:
    # The inventory may already have the port of a planned change. During a CA rotation, the node's own bundle is the right one.
    haproxy_local_port: "{{ __kube_preflight_node.node.origin.haproxy.local_port }}"
    haproxy_ca: "{{ __kube_preflight_node.node.origin.haproxy.ca_pem }}"
    haproxy_second_endpoint: {}
  when: __inputs.updates_proxy | default(false)

- name: repair | machine | Restore the named files
  ansible.builtin.include_tasks: files.yml
  when: __inputs.files is defined

# The closing verify looks only once for the machine that has the VIP.
- name: repair | machine | Wait until a load balancer has the VIP
  quorum.kubeadm.machine_step:
    step: await_vip
    vip_url: "{{ __cluster.vip_url }}"
  when: __cluster.vip_url is truthy and inventory_hostname in groups['kube_lb'] | default([])

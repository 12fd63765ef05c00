---
- name: service | release_vip | Move the VIP to another load balancer
  quorum.kubeadm.machine_step:
    step: release_vip
    peers: "{{ __service_peers.results | map(attribute='machine', default={}) }}"
    vip_url: "{{ __cluster.vip_url }}"
  register: __service_vip
  when: __service.vip_peers is truthy

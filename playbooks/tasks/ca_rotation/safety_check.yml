---
- name: ca_rotation | safety_check | Check the other control planes, the load balancers and etcd
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false
  vars:
    kube_control_plane_peers: "{{ __cluster.control_planes | difference([inventory_hostname]) }}"
    kube_control_plane_balancers: "{{ __cluster.load_balancers }}"
    kube_control_plane_gate_host: "{{ __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ __cluster.etcd_urls }}"
    kube_control_plane_allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"

---
- name: service | check_control_plane | Check that it is safe to stop the control plane node
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: gate
    rolespec_validate: false
  vars:
    kube_control_plane_peers: "{{ __service.other_control_planes }}"
    # Sorted like the readings of undo_drain.yml.
    kube_control_plane_balancers: "{{ (__service.restore_on if __cluster.local_proxy_url else __cluster.load_balancers) | sort }}"
    kube_control_plane_backends_up: >-
      {{ service_backends_read | default([]) | selectattr('__service_balancer', 'in', kube_control_plane_balancers | quorum.kubeadm.as_list)
         | map(attribute='backends_up', default=0) }}
    kube_control_plane_gate_host: "{{ __responding.host if __cluster.external_etcd else __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    kube_control_plane_allow_downtime: "{{ __service.allow_downtime }}"

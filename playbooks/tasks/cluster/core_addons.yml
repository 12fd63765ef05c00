---
# Applies the settings of CoreDNS and kube-proxy. Run it on control planes, because the inventory may set them only there.
#   core_addons_state   optional: `checked` only validates the settings
- name: cluster | core_addons | Load the control plane settings
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: inputs
    rolespec_validate: false

- name: cluster | core_addons | Apply the settings of CoreDNS and kube-proxy
  quorum.kubeadm.core_addons:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    state: "{{ core_addons_state | default(omit) }}"
    coredns: "{{ kube_control_plane_coredns }}"
    replicas: "{{ kube_control_plane_coredns_replicas | default(omit) }}"
    resources: "{{ kube_control_plane_coredns_resources | quorum.kubeadm.as_dict }}"
    forward_zones: "{{ kube_control_plane_coredns_forward_zones | quorum.kubeadm.as_dict }}"
    dns_domain: "{{ kube_dns_domain }}"
    kube_proxy: "{{ kube_control_plane_kube_proxy_config | quorum.kubeadm.as_dict }}"
  register: __core_addons
  delegate_to: "{{ kube_api_via }}"
  run_once: true

---
__containerd_runtimes: "{{ containerd_runtimes | quorum.kubeadm.as_dict }}"
__containerd_settings: "{{ containerd_config | quorum.kubeadm.as_dict }}"
__containerd_files:
  - path: /etc/containerd/config.toml
    content: "{{ lookup('ansible.builtin.template', 'config.toml.j2') }}"
  - path: /etc/containerd/conf.d/00-quorum-kubeadm.toml
    content: "{{ __containerd_runtimes | quorum.kubeadm.containerd_runtimes(containerd_default_runtime, __containerd_settings) }}"
  - path: /etc/systemd/system/containerd.service
    content: "{{ lookup('ansible.builtin.template', 'containerd.service.j2') }}"
# The proxy environment includes NO_PROXY.
__containerd_proxy: >-
  {{ kube_source_proxy | quorum.kubeadm.source_proxy({
       'hosts': [kube_node_ip, kube_vip | default('')], 'endpoint': kube_api_endpoint,
       'networks': [kube_pod_cidr, kube_service_cidr], 'domain': kube_dns_domain,
       'registry_mirrors': containerd_registry_mirrors | quorum.kubeadm.as_dict,
       'own': kube_source_no_proxy | quorum.kubeadm.as_list}) }}
__containerd_directories:
  - path: /etc/containerd
  - path: /etc/containerd/certs.d
  - path: /etc/containerd/conf.d

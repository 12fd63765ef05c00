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
# This file is not in the unit's `reads`, because systemd applies it without a restart.
__containerd_mounts:
  path: /etc/systemd/system/containerd.service.d/20-quorum-kubeadm-mounts.conf
  content: |
    # Kept by quorum.kubeadm.
    [Unit]
    {% for path in [__containerd_settings.root | default('/var/lib/containerd'), __containerd_settings.state | default('/run/containerd')] %}
    RequiresMountsFor={{ path | replace('%', '%%') | to_json(ensure_ascii=false) }}
    {% endfor %}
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
  - path: /etc/systemd/system/containerd.service.d

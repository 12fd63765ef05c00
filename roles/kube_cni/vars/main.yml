---
# The inputs for rendering an upstream pod network and for probing its rollout.
__kube_cni_variables:
  kube_cni: "{{ kube_cni }}"
  kube_proxy: "{{ kube_proxy | bool }}"
  kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
  kube_vip: "{{ kube_vip }}"
  kube_api_port: "{{ kube_api_port }}"
  kube_local_proxy: "{{ kube_local_proxy | bool }}"
  kube_local_proxy_port: "{{ kube_local_proxy_port }}"
  kube_pod_cidr: "{{ kube_pod_cidr }}"
  kube_source: "{{ kube_source }}"
  kube_source_files: "{{ kube_source_files }}"
  kube_source_checksums: "{{ kube_source_checksums | quorum.kubeadm.as_dict }}"
  kube_source_ca: "{{ kube_source_ca }}"
  kube_source_logins: "{{ kube_source_logins | quorum.kubeadm.as_dict }}"
  kube_cni_release_file: "{{ kube_cni_release_file }}"
  kube_cni_nodes: "{{ kube_cni_nodes }}"
  kube_cni_flannel_port: "{{ kube_cni_flannel_port }}"
  kube_cni_cilium_routing: "{{ kube_cni_cilium_routing }}"
  kube_cni_cilium_hubble: "{{ kube_cni_cilium_hubble | bool }}"
  kube_cni_cilium_l7: "{{ kube_cni_cilium_l7 | bool }}"
  kube_cni_cilium_values: "{{ kube_cni_cilium_values | quorum.kubeadm.as_dict }}"
  kube_cni_cilium_pod_cidr: "{{ kube_cni_cilium_pod_cidr }}"
  kube_cni_is_second: "{{ kube_cni_is_second | bool }}"
  kube_cni_calico_backend: "{{ kube_cni_calico_backend }}"
  kube_cni_calico_mtu: "{{ kube_cni_calico_mtu }}"
  kube_cni_client_rate: "{{ kube_cni_client_rate }}"
  kube_cni_client_seconds: "{{ kube_cni_client_seconds }}"
# Whether this run may replace the running release with the collection's release.
__kube_cni_applies: "{{ kube_cni_upgrades | bool or kube_cni not in __kube_cni_running.network.other_releases }}"
# flannel's chosen or pinned version, or "" if kube_cni_flannel_image names another image.
__kube_cni_flannel_version: >-
  {{ __kube_cni_flannel_release if kube_cni_flannel_image == 'ghcr.io/flannel-io/flannel:v' ~ __kube_cni_flannel_release else '' }}
__kube_cni_flannel_release: "{{ kube_version | quorum.kubeadm.release_component('flannel', kube_flannel_version) }}"

---
# Needs the variables of the kube_control_plane role.
- name: diff | read_drift | Compare the static pod manifests and the kubelet's files with what kubeadm would write
  quorum.kubeadm.drift_info:
    # Jinja renders every variable that an expression names, even in the branch that it does not take. The lookup spares the workers.
    config: >-
      {{ lookup('ansible.builtin.vars', '__kube_control_plane_init_documents') if inventory_hostname in __cluster.control_planes else [] }}
    endpoints: "{{ __cluster.api_urls }}"
  vars:
    kube_control_plane_etcd_endpoints: "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
  register: __drift
  no_log: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the report names the hosts that could not be compared

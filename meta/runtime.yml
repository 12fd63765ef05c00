---
requires_ansible: ">=2.19.0"
action_groups:
  api:
    - addon_apply
    - addon_remove
    - addon_gate
    - addon_verify
    - bootstrap_token
    - certificate_key
    - cluster_info
    - cluster_verify
    - core_addons
    - encryption_rewrite
    - endpoint_cluster
    - kube_apply
    - kube_drain
    - kube_node
    - kube_node_absent
    - kube_spread
    - kubelet_serving_csr
    - move_pods
    - pod_network_apply
    - pod_network_info
    - pod_network_node
    - pod_network_removal
    - pod_network_rollout
    - user_kubeconfig
plugin_routing:
  callback:
    call_budget:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the ansible.posix.profile_tasks callback instead.
  filter:
    addon_apis:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.addon_verify module instead.
    api_via:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.api_host module instead.
    changed_hosts:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.site_outcome module instead.
    cluster_layout:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.cluster_layout module instead.
    control_plane_schedulable:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.site_schedule module instead.
    etcd_from_plan:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.verify_plan module instead.
    etcd_seen:
      redirect: quorum.kubeadm.etcd_from_plan
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.verify_plan module instead.
    etcd_upgrade_refusal:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.upgrade_etcd_plan module instead.
    foreign_refusal:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.stage_check module instead.
    monitored_hosts:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.monitoring_plan module instead.
    node_settings:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.site_outcome module instead.
    site_groups:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.site_schedule module instead.
    staying_scope:
      deprecation:
        removal_version: 1.0.0
        warning_text: Use the quorum.kubeadm.removal_plan module instead.

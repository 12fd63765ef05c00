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
    - flannel_restart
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
    - system_objects_info
    - user_kubeconfig
# Ansible requires a removal version for each deprecation. Released names are never removed, so 99.0.0 is out of reach.
plugin_routing:
  action:
    # These steps were released as plugins. A new step needs no entry.
    adopt_plan: &step
      redirect: quorum.kubeadm.step
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the options `name` and `args` instead.
    api_host: *step
    api_route: *step
    backup_plan: *step
    bundle_make: *step
    ca_rotation_keys: *step
    ca_rotation_plan: *step
    certificate_report: *step
    cluster_layout: *step
    cluster_version: *step
    diff_report: *step
    drain_options: *step
    drift_plan: *step
    drill_plan: *step
    drill_report: *step
    encryption_plan: *step
    endpoint_plan: *step
    etcd_space_plan: *step
    migration_check: *step
    monitoring_plan: *step
    move_plan: *step
    playbook_options: *step
    pod_network_plan: *step
    power_plan: *step
    recover_plan: *step
    removal_plan: *step
    renewal_plan: *step
    reset_plan: *step
    reset_report: *step
    restore_cluster_plan: *step
    restore_plan: *step
    restore_report: *step
    roll_options: *step
    roll_scope: *step
    run_credentials: *step
    site_outcome: *step
    site_plan: *step
    site_schedule: *step
    stage_check: *step
    thanos_plan: *step
    upgrade_etcd_plan: *step
    upgrade_plan: *step
    upgrade_record: *step
    verify_plan: *step
    verify_report: *step
  callback:
    call_budget:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use the ansible.posix.profile_tasks callback instead.
  filter:
    addon_apis:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use the quorum.kubeadm.addon_verify module instead.
    api_via:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step api_host instead.
    changed_hosts:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step site_outcome instead.
    cluster_layout:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step cluster_layout instead.
    control_plane_schedulable:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step site_schedule instead.
    etcd_from_plan:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step verify_plan instead.
    etcd_seen:
      redirect: quorum.kubeadm.etcd_from_plan
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step verify_plan instead.
    etcd_upgrade_refusal:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step upgrade_etcd_plan instead.
    fixed_differences:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step settings_check instead.
    foreign_refusal:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step stage_check instead.
    monitored_hosts:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step monitoring_plan instead.
    node_settings:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step site_outcome instead.
    site_groups:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step site_schedule instead.
    staying_scope:
      deprecation:
        removal_version: 99.0.0
        warning_text: Use quorum.kubeadm.step with the step removal_plan instead.
  modules:
    # Not action redirects: Ansible would then treat these modules as one, and mix up their module_defaults.
    address_info: &shared
      action_plugin: quorum.kubeadm.run_module
    adopt_balancer: *shared
    adopt_node: *shared
    bootstrap_token: *shared
    bundle_files: *shared
    bundle_images: *shared
    certificate_key: *shared
    certificate_renewal: *shared
    cluster_info: *shared
    cluster_verify: *shared
    component_files_info: *shared
    control_plane_info: *shared
    encryption_config: *shared
    encryption_enable: *shared
    encryption_key: *shared
    encryption_rewrite: *shared
    encryption_stored: *shared
    endpoint_check: *shared
    endpoint_cluster: *shared
    endpoint_info: *shared
    endpoint_step: *shared
    etcd_backup: *shared
    etcd_bootstrap: *shared
    etcd_gate: *shared
    etcd_guard: *shared
    etcd_info: *shared
    etcd_maintenance: *shared
    etcd_member: *shared
    etcd_restore: *shared
    etcd_snapshot: *shared
    flannel_host: *shared
    flannel_restart: *shared
    host_config: *shared
    host_firewall: *shared
    host_profile_info: *shared
    image_pins: *shared
    kube_apply: *shared
    kube_drain: *shared
    kube_node: *shared
    kube_node_absent: *shared
    kube_request: *shared
    kube_spread: *shared
    kubeadm: *shared
    kubelet_serving_csr: *shared
    lb_backend: *shared
    machine_info: *shared
    machine_step: *shared
    monitor_certificate: *shared
    move_host: *shared
    move_pods: *shared
    node_health_info: *shared
    node_plan_info: *shared
    node_reset: *shared
    node_settled: *shared
    packet_filter: *shared
    pki_restore: *shared
    pod_network_apply: *shared
    pod_network_info: *shared
    pod_network_node: *shared
    pod_network_removal: *shared
    port_probe: *shared
    reconcile_step: *shared
    release_files: *shared
    release_images: *shared
    release_packages: *shared
    static_pods: *shared
    static_pods_hold: *shared
    support_info: *shared
    system_objects_info: *shared
    thanos_bucket: *shared
    thanos_info: *shared
    web_request: *shared

---
# Every name that a release has offered. Add to this file at each release, and never remove from it.
# Each module is also an action of the same name.
modules: [
  addon_apply, addon_gate, addon_remove, addon_verify, address_info, adopt_balancer, adopt_info, adopt_node, adopt_plan,
  api_host, api_route, backup_plan, bootstrap_token, bundle_files, bundle_images, bundle_make, bundle_receive,
  ca_rotation_host, ca_rotation_info, ca_rotation_keys, ca_rotation_plan, certificate_info, certificate_key,
  certificate_renewal, certificate_report, cluster_info, cluster_layout, cluster_verify, cluster_version,
  component_files_info, control_plane_info, core_addons, debian_upgrade, diff_report, drain_options, drift_info,
  drift_plan, drill_failure, drill_plan, drill_probe, drill_report, encryption_config, encryption_enable,
  encryption_key, encryption_plan, encryption_rewrite, encryption_stored, endpoint_check, endpoint_cluster,
  endpoint_info, endpoint_plan, endpoint_step, etcd_backup, etcd_bootstrap, etcd_gate, etcd_guard, etcd_info,
  etcd_maintenance, etcd_member, etcd_restore, etcd_snapshot, etcd_space_plan, host_config, host_firewall,
  host_packages, host_profile_info, image_pins, kube_apply, kube_drain, kube_node, kube_node_absent, kube_request,
  kube_spread, kubeadm, kubeconfig, kubelet_serving_csr, lb_backend, machine_info, machine_step, machine_wait,
  migration_check, monitor_certificate, monitoring_plan, move_host, move_plan, move_pods, node_health_info, node_info,
  node_plan_info, node_reset, node_settled, own_ca, pki_restore, playbook_options, pod_network_apply, pod_network_info,
  pod_network_node, pod_network_plan, pod_network_removal, pod_network_rollout, power_plan, reconcile_step,
  recover_plan, release_files, release_images, release_packages, removal_plan, renewal_plan, reset_plan, reset_report,
  restore_cluster_plan, restore_plan, restore_report, roll_options, roll_scope, run_credentials, run_lock, run_module,
  site_outcome, site_plan, site_schedule, snapshot_fetch, stage_check, stale_units, static_pods, static_pods_hold, step,
  support_info, system_objects_info, thanos_bucket, thanos_info, thanos_plan, upgrade_etcd_plan, upgrade_plan,
  upgrade_record, user_kubeconfig, verify_plan, verify_report, web_request,
]
filters: [
  addon_apis, addon_kernel_modules, alertmanager_config, api_via, as_dict, as_host_files, as_list, as_pem, as_taints,
  as_version, changed_hosts, cluster_layout, containerd_runtimes, control_plane_components, control_plane_schedulable,
  etcd_documents, etcd_environment, etcd_from_plan, etcd_peer_urls, etcd_seen, etcd_upgrade_refusal, fixed_differences,
  flannel_settings, foreign_refusal, host_port, init_documents, join_documents, join_scope, mirror_directories,
  mirror_files, monitor_files, monitor_relays, monitor_rule_files, monitored_hosts, node_addresses, node_settings,
  pending_addons, release_component, release_downloads, release_images, release_logins, release_repository,
  removal_scope, require_hosts, serving_names, site_groups, source_proxy, stacked_etcd_flags, staying_scope,
  thanos_bucket_config, unknown_names, vip_interface, vrid,
]
lookups: [addons, api_kubeconfig, host_program, kubeconfig_path, option, pod_network, record_directory, renamed]
callbacks: [call_budget, progress]
playbooks: [
  add_nodes, adopt, approve_serving_certificates, backup_etcd, bundle, certificates, change_endpoint, diff, drill,
  enable_encryption, free_etcd_space, init, kubeconfig, maintain, migrate_cni, monitoring, move_node, reboot, reconcile,
  recover_quorum, remove_addon, remove_node, renew_certificates, repair_node, replace_node, reset, restore_cluster,
  restore_etcd, rolling_restart, rotate_ca, rotate_encryption_key, scale_etcd, shutdown, site, startup, status,
  support_bundle, upgrade, upgrade_cni, upgrade_containerd, upgrade_etcd, verify,
]
entry_points:
  containerd: [compare, main]
  etcd: [
    archive_data, aside, bootstrap, ca, defrag_timer, halt, join, main, pki, prepare_stop, recover, remove, renew,
    renewal, renewal_check, restart, restore, restore_activate, restore_prepare, restored, snapshot, stop,
  ]
  etcd_backup: [main, now, seen, status]
  kube: [inputs]
  kube_bundle: [
    copy_bundle, delivered, download_release, images, install_programs, main, make, packages, programs, published,
    pull_images, pulls, share, unshare,
  ]
  kube_certificates: [main, report, timer]
  kube_cni: [flannel, inputs, main, manifest, none, plan, published, remove, watched]
  kube_control_plane: [
    addons, ca, credentials, encryption_key, etcd_client, etcd_config, etcd_servers, eviction_guard, gate, hold, init,
    inputs, join, main, release, renew, renewal, renewal_check, restart, start_static_pods, stop_static_pods, upgrade,
  ]
  kube_host: [firewall, main]
  kube_inputs: [main]
  kube_lb: [adopt, drain, install, main, remove, restore]
  kube_monitor: [certificate, machine, main, thanos, thanos_install]
  kube_preflight: [main, plan]
  kube_worker: [join, main, upgrade]
  kubelet: [compare, config, main, settle]
# The options of each playbook, including their old names.
options:
  add_nodes: [nodes]
  adopt: [adopt_rollback, adopt_vip, adopt_vip_rollback, allow_downtime]
  approve_serving_certificates: [serving_deny_others]
  bundle: [
    kube_addons, kube_bundle_arch, kube_bundle_containerd_version, kube_bundle_dest, kube_bundle_list,
    kube_bundle_signing_key_file, kube_bundle_skopeo_options, kube_cni, kube_version
  ]
  certificates: [
    kube_certificates_fail_days, kube_certificates_metrics_dir, kube_certificates_output, kube_certificates_output_file,
    kube_certificates_warn_days, output, output_file
  ]
  change_endpoint: [
    endpoint_balancers, endpoint_batch, endpoint_force, endpoint_retire, endpoint_watch_seconds, roll_batch,
  ]
  diff: [diff_fail, diff_ignore, diff_output, diff_output_file, output, output_file]
  drill: [
    addon_gates_skip, confirm, drill, drill_confirm, drill_directory, drill_host, drill_rate, drill_seconds,
    drill_service, kube_drill_allowed, nodes
  ]
  enable_encryption: [allow_downtime, upgrade_allow_downtime]
  free_etcd_space: [allow_downtime, free_allow_downtime]
  init: [init_dir, init_network, kube_vip]
  kubeconfig: [
    kubeconfig_action, kubeconfig_duration, kubeconfig_file, kubeconfig_merge, kubeconfig_namespace, kubeconfig_role,
    kubeconfig_user
  ]
  maintain: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, maintain_resume, maintain_stable_seconds, maintain_timeout, nodes,
    roll_after_tasks, roll_batch, roll_batches, roll_before_tasks, roll_drained_tasks, roll_only, roll_pools,
    roll_until,
  ]
  migrate_cni: [
    addon_gate_seconds, addon_gates_skip, daemon_set_seconds, drain_policy, drain_seconds, drain_unmanaged,
    drain_wait_seconds, kube_cni_client_rate, kube_cni_client_seconds, kube_verify_image, migrate_batch, migrate_until,
    roll_after_tasks, roll_batch, roll_batches, roll_before_tasks, roll_only, roll_pools, roll_until,
    upgrade_drain_policy, upgrade_drain_seconds, upgrade_drain_unmanaged, upgrade_drain_wait_seconds
  ]
  move_node: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, move_allow_downtime, node, nodes, upgrade_drain_policy, upgrade_drain_seconds,
    upgrade_drain_unmanaged, upgrade_drain_wait_seconds
  ]
  reboot: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, nodes, reboot_allow_downtime, reboot_batch, reboot_hosts,
    reboot_only_if_needed, reboot_resume, reboot_stable_seconds, reboot_timeout, reboot_upgrade_packages,
    roll_after_tasks, roll_batch, roll_batches, roll_before_tasks, roll_drained_tasks, roll_only, roll_pools,
    roll_until, upgrade_drain_policy, upgrade_drain_seconds, upgrade_drain_unmanaged, upgrade_drain_wait_seconds,
  ]
  reconcile: [nodes]
  recover_quorum: [
    confirm, lost_nodes, recover_acknowledge, recover_lost, restore_ignore_keys, restore_min_revision, snapshot,
    survivor
  ]
  remove_addon: [addon, addon_confirm, addon_wait_seconds, confirm]
  remove_node: [
    addon_gate_seconds, addon_gates_skip, drain_policy, drain_seconds, drain_unmanaged, drain_wait_seconds, node, nodes,
    remove_confirm_even, remove_confirm_local_volumes, remove_confirm_no_tolerance
  ]
  renew_certificates: [allow_downtime, renew_all, renew_allow_downtime, renew_valid_days, renew_within_days]
  repair_node: [nodes, repair_files, repair_source]
  replace_node: [
    addon_gate_seconds, addon_gates_skip, drain_policy, drain_seconds, drain_unmanaged, drain_wait_seconds, node, nodes,
    remove_confirm_local_volumes, replace_anew, replacement
  ]
  reset: [confirm, nodes, reset_cni_files, reset_confirm, reset_delete_data, reset_hosts]
  restore_cluster: [
    confirm, pki_archive, restore_acknowledge, restore_host, restore_ignore_keys, restore_min_revision, snapshot
  ]
  restore_etcd: [
    confirm, lost_nodes, restore_acknowledge, restore_ignore_keys, restore_lost, restore_min_revision, snapshot,
    snapshot_host
  ]
  rolling_restart: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, nodes, restart_containerd, restart_kubelet, restart_nodes, restart_pods,
    roll_after_tasks, roll_batch, roll_batches, roll_before_tasks, roll_drained_tasks, roll_only, roll_pools,
    roll_until, serving_deny_others, upgrade_allow_deprecated_apis, upgrade_allow_downtime, upgrade_availability_file,
    upgrade_batch, upgrade_drain_policy, upgrade_drain_seconds, upgrade_drain_unmanaged, upgrade_drain_wait_seconds,
    upgrade_record_directory, upgrade_until, upgrade_worker_stable_seconds,
  ]
  rotate_ca: [
    allow_downtime, roll_batch, rotate, rotate_allow_downtime, rotate_batch, rotate_drop, rotate_force,
    rotate_leak_days, rotate_mode, rotate_rollback, rotate_token_secrets, rotate_watch_minutes
  ]
  rotate_encryption_key: [allow_downtime, upgrade_allow_downtime]
  scale_etcd: [etcd_remove]
  shutdown: [
    addon_gate_seconds, addon_gates_skip, confirm, shutdown_backup, shutdown_confirm, shutdown_skip_unreachable,
    shutdown_timeout
  ]
  site: [addon_wait_seconds, kube_worker_batch, roll_batch, serving_deny_others]
  startup: [serving_deny_others, startup_timeout]
  status: [output, output_file]
  support_bundle: [support_directory, support_end, support_max_mib, support_namespaces, support_since]
  upgrade: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, kube_version, nodes, roll_after_tasks, roll_batch, roll_batches,
    roll_before_tasks, roll_drained_tasks, roll_only, roll_pools, roll_until, upgrade_allow_deprecated_apis,
    upgrade_allow_downtime, upgrade_allow_unsupported_addons, upgrade_availability_file, upgrade_batch,
    upgrade_drain_policy, upgrade_drain_seconds, upgrade_drain_unmanaged, upgrade_drain_wait_seconds,
    upgrade_record_directory, upgrade_stage_batch, upgrade_until, upgrade_worker_stable_seconds,
  ]
  upgrade_cni: [kube_cni_client_rate, kube_cni_client_seconds, kube_verify_image]
  upgrade_containerd: [
    addon_gate_seconds, addon_gates_skip, allow_downtime, daemon_set_seconds, drain_policy, drain_seconds,
    drain_unmanaged, drain_wait_seconds, kube_bundle_containerd_version, nodes, roll_after_tasks, roll_batch,
    roll_batches, roll_before_tasks, roll_drained_tasks, roll_only, roll_pools, roll_until,
    upgrade_allow_deprecated_apis, upgrade_allow_downtime, upgrade_availability_file, upgrade_batch,
    upgrade_drain_policy, upgrade_drain_seconds, upgrade_drain_unmanaged, upgrade_drain_wait_seconds,
    upgrade_record_directory, upgrade_until, upgrade_worker_stable_seconds,
  ]
  upgrade_etcd: [
    allow_downtime, etcd_allow_downtime, kube_version, nodes, roll_after_tasks, roll_before_tasks, roll_drained_tasks,
    roll_only, roll_until,
  ]
  verify: [
    kube_verify_image, output, output_file, verify_external_name, verify_output, verify_output_file,
    verify_pods_at_once, verify_probe_pods, verify_sample, verify_timeout
  ]

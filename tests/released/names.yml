---
# Every name that a release has offered. Add to this file at each release, and never remove from it.
# Each module also had an action plugin of the same name.
modules: [
  addon_apply, addon_gate, addon_remove, addon_verify, adopt_info, adopt_node, adopt_plan, api_host, api_route,
  backup_plan, bootstrap_token, bundle_files, bundle_images, bundle_make, bundle_receive, ca_rotation_host,
  ca_rotation_info, ca_rotation_keys, ca_rotation_plan, certificate_info, certificate_key, certificate_renewal,
  certificate_report, cluster_info, cluster_layout, cluster_verify, cluster_version, component_files_info,
  control_plane_info, core_addons, diff_report, drain_options, drift_info, drift_plan, drill_failure, drill_plan,
  drill_probe, drill_report, encryption_config, encryption_enable, encryption_key, encryption_plan, encryption_rewrite,
  encryption_stored, endpoint_check, endpoint_cluster, endpoint_info, endpoint_plan, endpoint_step, etcd_backup,
  etcd_bootstrap, etcd_gate, etcd_guard, etcd_info, etcd_maintenance, etcd_member, etcd_restore, etcd_snapshot,
  etcd_space_plan, host_config, host_firewall, host_packages, image_pins, kube_apply, kube_drain, kube_node,
  kube_node_absent, kube_request, kube_spread, kubeadm, kubeconfig, kubelet_serving_csr, lb_backend, machine_info,
  machine_step, machine_wait, migration_check, monitor_certificate, monitoring_plan, move_host, move_plan, move_pods,
  node_info, node_reset, node_settled, own_ca, pki_restore, playbook_options, pod_network_apply, pod_network_info,
  pod_network_node, pod_network_plan, pod_network_removal, pod_network_rollout, power_plan, recover_plan, release_files,
  release_images, release_packages, removal_plan, renewal_plan, reset_plan, reset_report, restore_cluster_plan,
  restore_plan, restore_report, roll_options, roll_scope, run_credentials, run_lock, site_outcome, site_plan,
  site_schedule, stage_check, stale_units, static_pods, static_pods_hold, thanos_bucket, thanos_info, thanos_plan,
  upgrade_etcd_plan, upgrade_plan, upgrade_record, user_kubeconfig, verify_plan, verify_report, web_request,
]
filters: [
  addon_apis, addon_kernel_modules, alertmanager_config, api_via, as_dict, as_list, as_pem, changed_hosts,
  cluster_layout, containerd_runtimes, control_plane_components, control_plane_schedulable, etcd_documents,
  etcd_environment, etcd_from_plan, etcd_peer_urls, etcd_seen, etcd_upgrade_refusal, fixed_differences,
  flannel_settings, foreign_refusal, host_port, init_documents, join_documents, join_scope, mirror_directories,
  mirror_files, monitor_files, monitor_relays, monitored_hosts, node_addresses, node_settings, pending_addons,
  release_component, release_downloads, release_images, release_logins, release_repository, removal_scope,
  require_hosts, serving_names, site_groups, source_proxy, stacked_etcd_flags, staying_scope, thanos_bucket_config,
  unknown_names, vip_interface, vrid,
]
lookups: [addons, api_kubeconfig, host_program, kubeconfig_path, option, pod_network, record_directory, renamed]
callbacks: [call_budget, progress]
playbooks: [
  reconcile, repair_node, status, support_bundle,
  add_nodes, adopt, approve_serving_certificates, backup_etcd, bundle, certificates, change_endpoint, diff, drill,
  enable_encryption, free_etcd_space, kubeconfig, migrate_cni, monitoring, move_node, reboot, recover_quorum,
  remove_addon, remove_node, renew_certificates, replace_node, reset, restore_cluster, restore_etcd, rolling_restart,
  rotate_ca, rotate_encryption_key, scale_etcd, shutdown, site, startup, upgrade, upgrade_cni, upgrade_containerd,
  upgrade_etcd, verify,
]
entry_points:
  containerd: [main]
  etcd: [
    archive_data, aside, bootstrap, ca, halt, join, main, pki, recover, remove, renew, renewal, renewal_check, restart,
    restore, restore_activate, restore_prepare, restored, snapshot, stop,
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
    addons, ca, credentials, encryption_key, etcd_client, etcd_config, etcd_servers, gate, hold, init, inputs, join,
    main, release, renew, renewal, renewal_check, restart, start_static_pods, stop_static_pods, upgrade,
  ]
  kube_host: [firewall, main]
  kube_inputs: [main]
  kube_lb: [drain, install, main, remove, restore]
  kube_monitor: [certificate, machine, main, thanos, thanos_install]
  kube_preflight: [main, plan]
  kube_worker: [join, main, upgrade]
  kubelet: [config, main, settle]

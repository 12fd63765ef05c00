---
# Which tests and campaigns show what happens in each fault of tests/faults/FAULTS.md, by its number there.
# tests/consistency/test_faults.py checks that each of them exists.
1:
  - python3 -m tests.faults killed-runs
  - python3 -m tests.faults upgrade
  - tests/unit/plugins/module_utils/kubeadm/test_kubeadm_run.py::test_failed_run_leaves_the_marker_and_the_next_one_resumes
  - tests/unit/plugins/module_utils/kubeadm/test_resumed_join.py::test_a_ready_node_is_joined_again_when_the_cluster_has_lost_it
  - tests/unit/plugins/module_utils/host/test_host_config_plan.py::test_a_killed_run_is_finished_by_the_next
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_a_join_killed_at_any_moment_is_completed_by_the_next_call
  - tests/unit/plugins/module_utils/kubeadm/test_static_pods.py::test_interrupted_run_ends_like_an_undisturbed_one
  - tests/unit/plugins/module_utils/removal/test_removal_replace.py::test_a_run_that_was_killed_while_it_joined_goes_on
  - tests/unit/plugins/modules/test_node_reset.py::test_a_run_that_is_killed_anywhere_is_finished_by_the_next
  - tests/integration/test_recover_quorum.py::test_repeatedly_interrupted_run_is_finished
  - tests/integration/test_etcd_restore.py::test_interruption_between_the_two_renames
2:
  - tests/unit/plays/test_site_plays.py::test_fault_2_an_init_that_was_killed_goes_on_with_its_own_ca_on_its_own_host
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_02_unfinished_init_is_resumed_on_its_own_host
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_02_ca_made_but_init_not_begun
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_two_beginnings_are_refused
  - tests/integration/test_kubeadm_init.py::test_ca_of_an_interrupted_init_is_used_again
  - python3 -m tests.faults killed-runs
3:
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_fault_3_what_a_join_of_stacked_etcd_left_is_swept_before_the_next_one
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_an_orphan_without_a_record_is_watched_for_a_lease_and_then_removed
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_a_join_that_comes_back_at_the_last_moment_wins
  - tests/unit/plugins/module_utils/etcd/test_orphans.py::test_an_orphan_does_not_respond_has_no_lock_and_has_a_record
  - tests/integration/test_etcd_member.py::test_killed_joins_are_finished_by_the_next_call
  - tests/integration/test_etcd_member.py::test_a_learner_that_nobody_recorded_is_watched_before_it_is_swept
4:
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_a_learner_that_never_catches_up_is_removed_and_the_voters_stay
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_transient_errors_are_retried
  - tests/unit/plugins/module_utils/etcd/test_etcd_membership.py::test_a_lost_response_is_not_a_failure
  - tests/unit/plugins/module_utils/etcd/test_etcd_safety_checks.py::test_a_promotion_needs_two_samples_of_the_lag
  - tests/integration/test_etcd_member.py::test_a_learner_that_does_not_come_up_is_removed_and_the_voters_are_not_touched
  - tests/integration/test_etcd_gate.py::test_a_learner_that_has_not_caught_up_is_waited_for_a_bounded_time
  - tests/unit/plays/test_site_plays.py::test_fault_4_a_join_that_fails_tells_what_etcd_says_of_its_member_and_the_next_is_not_begun
5:
  - tests/unit/plays/test_site_plays.py::test_fault_5_what_is_gone_between_two_joins_is_made_again_before_the_next
  - tests/integration/test_certificate_key.py::test_the_token_of_the_joins_is_looked_at_too_and_both_have_to_live_on
  - tests/integration/test_certificate_key.py::test_a_secret_whose_token_is_gone_has_expired
  - tests/unit/plugins/module_utils/kube/test_bootstrap_tokens.py::test_whether_a_token_will_serve
6:
  - python3 -m tests.faults secrets
  - tests/integration/test_run_lock.py::test_of_two_runs_started_together_exactly_one_goes_on
  - tests/integration/test_run_lock.py::test_a_holder_of_which_nothing_is_left_is_taken_over_when_its_lease_ends
  - tests/integration/test_run_lock.py::test_a_stale_holders_next_change_is_refused
  - tests/unit/plugins/action/test_run_lock.py::test_the_second_run_ends_soon_and_names_the_first
  - tests/unit/plugins/action/test_run_lock.py::test_the_lock_of_a_killed_run_becomes_free
  - tests/unit/plugins/module_utils/run_lock/test_run_lock.py::test_two_runs_never_hold_the_lock_at_once_and_the_token_only_grows
  - tests/consistency/test_fence.py::test_what_changes_something_is_fenced
  - tests/consistency/test_fence.py::test_what_changes_a_cluster_takes_the_lock_first
7:
  - python3 -m tests.faults upgrade
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_check.py::test_a_healthy_cluster_is_never_refused_in_the_middle
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_order.py::test_killed_anywhere_it_goes_on_with_the_first_that_is_not_done
  - tests/unit/plugins/action/test_upgrade_record.py::test_a_run_that_stops_says_what_is_left_and_how_to_go_on
8:
  - tests/integration/test_kube_drain.py::test_a_pdb_that_allows_nothing_is_named_and_the_node_is_uncordoned
  - tests/integration/test_kube_drain.py::test_wait_goes_on_after_drain_seconds
  - tests/integration/test_kube_drain.py::test_force_deletes_against_the_pdb_and_says_so
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_check.py::test_fault_8_pods_that_are_held_are_named_where_they_matter
  - tests/e2e/test_upgrade.py::test_a_budget_that_blocks_is_named_before_anything_changes
9:
  - tests/unit/plugins/module_utils/kubeadm/test_kubelet_host.py::test_fault_9_a_restart_that_fails_shows_the_end_of_the_log
  - tests/unit/plugins/module_utils/host/test_systemd.py::test_a_service_that_does_not_come_up_is_shown_with_its_log
  - tests/unit/plugins/module_utils/kubeadm/test_kubeadm_run.py::test_an_error_shows_both_logs_without_secrets
  - tests/unit/plugins/module_utils/kubeadm/test_node_settled.py::test_restarting_processes_are_named
  - tests/unit/plugins/modules/test_static_pods.py::test_missing_image_stops_nothing
10:
  - python3 -m tests.faults install
  - tests/unit/plugins/module_utils/software/test_fetch.py::test_fault_10_wrong_checksum_names_both
  - tests/unit/plugins/module_utils/software/test_repository_key.py::test_fault_10_a_mirror_that_carries_the_old_file
  - tests/unit/plugins/module_utils/software/test_openpgp.py::test_fault_10_an_expired_key
  - tests/unit/plugins/modules/test_bundle_receive.py::test_fault_10_damaged_on_the_way
  - tests/unit/plugins/modules/test_bundle_files.py::test_a_wrong_checksum_stops_before_anything_is_installed
  - tests/unit/plugins/modules/test_release_files.py::test_fault_10_nothing_is_listed_when_one_file_is_wrong
  - tests/unit/plugins/modules/test_release_images.py::test_fault_10_a_dead_registry_names_every_image
  - tests/unit/plugins/modules/test_release_packages.py::test_fault_10_the_index_cannot_be_read
  - tests/unit/plugins/action/test_bundle_make.py::test_fault_10_a_publisher_without_the_checksum
11:
  - tests/unit/plays/test_site_plays.py::test_fault_11_without_the_first_control_plane_others_join_through_any_other
  - tests/unit/plays/test_site_plays.py::test_fault_11_add_nodes_finds_another_control_plane_than_the_first
  - tests/unit/plays/test_removal_plays.py::test_a_dead_one_goes_through_the_others
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_11_first_control_plane_dead
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_11_inventory_reordered
  - tests/unit/plugins/module_utils/site/test_site_plan_properties.py::test_removing_a_host_never_leads_to_init
  - tests/unit/plugins/module_utils/site/test_site_plan_properties.py::test_the_order_of_the_inventory_means_nothing_beside_evidence
  - tests/unit/plugins/module_utils/verify/test_verify_nodes.py::test_warnings_about_nodes
  - tests/unit/plugins/module_utils/verify/test_verify.py::test_an_extra_member_is_reported_and_fails_only_when_it_is_unhealthy
  - tests/e2e/test_site.py::test_reordering_or_omitting_hosts_never_starts_a_second_cluster
12:
  - python3 -m tests.faults losses
  - tests/e2e/test_replace.py::test_one_command_replaces_the_first_control_plane
  - tests/e2e/test_replace.py::test_the_replacement_is_in_service
  - tests/unit/plays/test_removal_plays.py::test_a_blank_first_control_plane_is_prepared_then_the_old_member_goes_then_it_joins
  - tests/unit/plugins/module_utils/removal/test_removal_replace.py::test_a_blank_machine_under_the_name_of_the_first_control_plane
  - tests/unit/plugins/module_utils/removal/test_removal_replace.py::test_a_dead_machine_and_one_of_another_name
  - tests/unit/plugins/module_utils/removal/test_removal.py::test_truth_table
  - tests/unit/plugins/module_utils/removal/test_removal_properties.py::test_what_is_allowed_keeps_the_quorum_after_every_step
  - tests/unit/plugins/module_utils/verify/test_verify_leftovers.py::test_a_node_and_a_member_that_were_removed
  - tests/unit/plugins/module_utils/verify/test_verify_leftovers.py::test_backends_are_the_control_planes
13:
  - python3 -m tests.faults external-etcd
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_fault_13_a_dead_machine_is_replaced_by_another
  - tests/unit/plugins/module_utils/removal/test_removal_replace.py::test_a_machine_of_an_external_etcd_by_one_of_another_name
  - tests/unit/plugins/module_utils/removal/test_removal_replace.py::test_a_blank_machine_of_an_external_etcd_needs_its_place_free_first
  - tests/unit/plugins/module_utils/removal/test_removal.py::test_a_machine_of_an_external_etcd
  - tests/integration/test_etcd_member.py::test_a_dead_member_is_replaced_by_its_id_and_without_a_quorum_nothing_moves
14:
  - tests/unit/plays/test_site_plays.py::test_a_refusal_names_host_cause_and_next_command_and_calls_nothing_that_changes
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_14_all_control_planes_unreachable_and_a_blank_one_listed
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_14_blank_control_plane_beside_workers_of_a_dead_cluster
  - tests/unit/plugins/module_utils/site/test_site_plan_properties.py::test_a_cluster_never_begins_beside_evidence
  - tests/unit/plugins/module_utils/site/test_site_plan_properties.py::test_no_etcd_begins_beside_another
15:
  - python3 -m tests.faults losses
  - python3 -m tests.faults external-etcd
  - tests/unit/plays/test_lost_quorum_plays.py::test_fault_15_and_19_nothing_is_changed_without_a_majority
  - tests/unit/plays/test_lost_quorum_plays.py::test_every_playbook_that_changes_a_cluster_is_tried
  - tests/unit/plugins/modules/test_node_reset.py::test_an_etcd_that_cannot_be_asked_is_refused
  - tests/unit/plugins/module_utils/restore/test_recover_plan.py::test_quorum_must_be_lost_and_every_other_host_named_or_stopped
  - tests/unit/plugins/module_utils/restore/test_recover_plan.py::test_snapshot_is_restored_on_its_host_and_its_age_is_reported
  - tests/integration/test_recover_quorum.py::test_confirmation_is_required_and_a_second_run_changes_nothing
  - tests/integration/test_etcd_restore.py::test_acknowledged_writes_survive_the_loss_of_the_majority
16:
  - python3 -m tests.faults restore
  - tests/integration/test_etcd_restore.py::test_snapshot_is_restored_on_a_host_without_data
  - tests/unit/plugins/module_utils/restore/test_pki_restore.py::test_interrupted_restore_writes_the_rest
  - tests/unit/plugins/module_utils/restore/test_pki_restore.py::test_mismatched_pair_and_foreign_pki_are_refused
  - tests/unit/plugins/module_utils/site/test_site_findings.py::test_it_begins_where_it_was_asked_to_and_workers_are_kept
  - tests/unit/plugins/module_utils/site/test_site_findings.py::test_a_cluster_that_lives_is_not_made_again
17:
  - python3 -m bench faults
  - python3 -m bench vrrp
  - python3 -m tests.faults losses
  - python3 -m tests.faults install
  - tests/unit/plugins/module_utils/verify/test_verify.py::test_the_vip_is_on_exactly_one_machine
  - tests/unit/plugins/module_utils/verify/test_verify.py::test_services
  - tests/unit/plugins/action/test_verify_report.py::test_a_vip_on_two_load_balancers_fails_the_play_and_names_both
18:
  - python3 -m tests.faults operations
  - tests/unit/plugins/module_utils/kube/test_eviction_guard.py::test_no_node_is_lost
  - tests/unit/plays/test_site_plays.py::test_fault_18_a_dead_vip_stops_nothing_that_can_do_without_it
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_18_vip_fault_api_fine
  - tests/unit/plugins/module_utils/verify/test_verify.py::test_a_broken_vip_with_working_api_servers
  - tests/unit/plugins/module_utils/kube/test_kube_client.py::test_when_the_one_that_answered_dies_the_others_are_asked_again
  - tests/integration/test_kube_endpoints.py::test_a_dead_virtual_address_is_passed_over
  - tests/integration/test_cluster_verify.py::test_a_dead_vip_over_a_living_api_server
19:
  - python3 -m tests.faults losses
  - tests/unit/plays/test_lost_quorum_plays.py::test_fault_15_and_19_nothing_is_changed_without_a_majority
  - tests/unit/plays/test_site_plays.py::test_a_refusal_names_host_cause_and_next_command_and_calls_nothing_that_changes
  - python3 -m tests.faults etcd-checks
  - tests/integration/test_etcd_gate.py::test_without_a_quorum_nothing_is_allowed
  - tests/integration/test_etcd_member.py::test_a_dead_member_is_replaced_by_its_id_and_without_a_quorum_nothing_moves
  - tests/unit/plugins/module_utils/removal/test_removal_state.py::test_a_look_without_a_majority_counts_only_where_there_is_no_other
  - tests/unit/plugins/module_utils/etcd/test_etcd_safety_checks.py::test_a_member_list_without_a_majority_allows_nothing
  - tests/unit/plugins/plugin_utils/test_lock_process.py::test_a_task_is_refused_if_the_lock_is_not_renewed_in_time
20:
  - tests/integration/test_etcd_maintenance.py::test_nospace_is_healed_and_writes_go_on
  - tests/integration/test_etcd_maintenance.py::test_data_that_are_too_many_stay_an_alarm
  - tests/integration/test_etcd_alarms.py::test_a_restored_snapshot_with_an_alarm_accepts_writes_after_what_the_playbooks_do
  - tests/unit/plugins/module_utils/etcd/test_etcd_maintenance_plan.py::test_nospace_is_repaired_in_the_right_order
  - tests/unit/plugins/module_utils/etcd/test_quorum.py::test_add_a_learner
21:
  - tests/integration/test_etcd_truth_table.py::test_a_member_with_other_data_is_named_and_every_change_refused
  - tests/unit/plugins/module_utils/etcd/test_etcd_health.py::test_a_member_with_different_data_is_unhealthy_and_named
  - tests/unit/plugins/module_utils/etcd/test_etcd_hashes.py::test_differing_members
22:
  - tests/integration/test_etcd_truth_table.py::test_a_full_disk_stops_one_member_and_no_other
  - python3 -m tests.faults etcd-checks
23:
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_23_even_count_that_is_asked_for
  - tests/unit/plugins/module_utils/removal/test_removal.py::test_truth_table
  - tests/unit/plugins/module_utils/etcd/test_quorum.py::test_every_cluster_up_to_nine_voters
  - tests/unit/plugins/module_utils/etcd/test_membership_properties.py::test_no_sequence_of_allowed_steps_loses_the_quorum
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_what_may_not_leave
  - python3 -m tests.faults etcd-checks
  - python3 -m tests.faults external-etcd
24:
  - python3 -m tests.faults etcd-checks
  - tests/integration/test_restore_etcd.py::test_invalid_snapshot_stops_nothing
  - tests/integration/test_etcd_snapshot.py::test_every_flipped_bit_is_refused
  - tests/integration/test_etcd_snapshot.py::test_what_is_no_snapshot_is_refused_with_what_it_is
  - tests/integration/test_etcd_restore.py::test_invalid_snapshot_is_refused
  - tests/unit/plugins/module_utils/snapshot/test_snapshot_file.py::test_a_truncated_snapshot_is_found
25:
  - tests/integration/test_etcd_restore.py::test_three_members_become_one_new_cluster
  - tests/integration/test_etcd_restore.py::test_members_interrupted_at_different_steps_become_one_cluster
  - tests/integration/test_restore_etcd.py::test_repeatedly_interrupted_run_is_finished
  - tests/unit/plays/test_restore_plays.py::test_all_is_prepared_before_anything_stops_and_all_has_stopped_before_anything_is_put_in_place
  - tests/unit/plugins/module_utils/restore/test_restore_plan.py::test_unreachable_members_have_to_be_named
  - tests/unit/plugins/module_utils/restore/test_restore_plan.py::test_blank_machine_joins_afterwards
  - tests/unit/plugins/module_utils/restore/test_restore_plan.py::test_interrupted_run_is_finished_by_the_same_command
26:
  - python3 -m tests.faults rotation
  - tests/integration/test_certificate_renewal.py::test_expired_certificates_and_no_api
  - tests/unit/plays/test_renewal_plays.py::test_with_everything_expired_and_no_api_the_files_come_first_and_no_gate_stops_it
  - tests/unit/plugins/module_utils/certificates/test_renewal_plan.py::test_with_expired_certificates_files_come_before_restarts
  - tests/unit/plugins/module_utils/certificates/test_host_renewal_run.py::test_interrupted_run_is_finished_by_the_next
  - tests/integration/test_certificate_info.py::test_expired_certificates_and_a_dead_api
27:
  - python3 -m tests.faults rotation
  - tests/unit/plays/test_renewal_plays.py::test_kubelets_with_an_expired_certificate_get_another_one
  - tests/unit/plugins/module_utils/certificates/test_host_renewal_plan.py::test_expired_kubelet_certificate
  - tests/unit/plugins/module_utils/certificates/test_host_renewal_plan.py::test_interrupted_renewal_of_a_kubelet_certificate
  - tests/unit/plugins/module_utils/certificates/test_host_renewal_run.py::test_workers_old_certificate_is_moved_after_the_join_is_marked
28:
  - python3 -m tests.faults rotation
  - tests/integration/test_certificate_renewal.py::test_ca_that_expires_first_is_refused
  - tests/unit/plugins/module_utils/certificates/test_host_renewal_plan.py::test_unusable_ca_is_refused
  - tests/unit/plugins/module_utils/certificates/test_certificate_checks.py::test_ca_that_expires_first_makes_renewal_useless
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_gates.py::test_the_end_of_a_certificate
29:
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_29_foreign_ca
  - tests/unit/plugins/module_utils/kubeadm/test_kubeadm_config.py::test_join_needs_the_ca
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_nobody_joins_a_cluster_whose_authority_is_unknown
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_another_etcds_ca
  - tests/integration/test_certificate_key.py::test_a_foreign_ca_in_the_secret_is_refused
30:
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_check.py::test_fault_30_a_minor_version_that_is_skipped_is_refused_with_the_path
  - tests/unit/plugins/module_utils/releases/test_version_skew.py::test_fault_30_path
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_30_site_never_upgrades_and_says_how
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_fault_30_an_external_etcd_that_is_too_old
  - tests/unit/plays/test_upgrade_plays.py::test_a_version_that_cannot_be_reached_is_refused
31:
  - tests/unit/plays/test_site_plays.py::test_a_refusal_names_host_cause_and_next_command_and_calls_nothing_that_changes
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_31_duplicate_name
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_31_duplicate_address_names_both
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_31_duplicate_machine_id_names_all
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_31_duplicate_product_uuid
32:
  - tests/unit/plugins/module_utils/preflight/test_preflight_network.py::test_fault_32_vip_answered_by_a_foreign_machine
  - tests/unit/plugins/module_utils/preflight/test_preflight_network.py::test_fault_32_vrid_used_by_a_foreign_router
  - tests/unit/plugins/module_utils/host/test_network_probes.py::test_vrrp_is_heard_from_the_wire
33:
  - tests/unit/plugins/module_utils/preflight/test_preflight_network.py::test_fault_33_pod_and_service_networks_overlap
  - tests/unit/plugins/module_utils/preflight/test_preflight_network.py::test_fault_33_mixed_families
  - tests/unit/plugins/module_utils/preflight/test_preflight_network.py::test_fault_33_changed_advertise_address
34:
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_34_everything_in_one_report
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_34_swap
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_34_port_taken
  - tests/unit/plugins/module_utils/preflight/test_preflight_software.py::test_fault_34_a_new_machine_with_docker_is_refused
  - tests/unit/plugins/action/test_site_plan.py::test_every_fatal_finding_of_every_host_is_in_the_message
35:
  - tests/unit/plays/test_site_plays.py::test_a_refusal_names_host_cause_and_next_command_and_calls_nothing_that_changes
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_35_etcd_data_on_a_new_control_plane
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_35_our_own_unfinished_join_left_the_data
  - tests/unit/plugins/module_utils/site/test_etcd_plan.py::test_fault_35_data_on_a_new_machine
  - tests/unit/plugins/module_utils/etcd/test_quorum.py::test_an_interrupted_join_goes_on_with_its_own_member_and_no_other
  - tests/integration/test_etcd_bootstrap.py::test_data_that_no_bootstrap_of_ours_left_is_not_touched
36:
  - tests/unit/plugins/module_utils/preflight/test_preflight_inputs.py::test_fault_36_bad_value_is_refused_and_named
  - tests/unit/plugins/module_utils/preflight/test_preflight_inputs.py::test_fault_36_no_text_that_passes_could_hurt_a_shell_or_a_template
  - tests/unit/plugins/module_utils/preflight/test_preflight_inputs.py::test_fault_36_host_names_are_rfc_1123
37:
  - tests/unit/test_exact_names.py::test_a_removal_concerns_the_very_machine_its_member_and_its_node
  - tests/unit/test_exact_names.py::test_etcd_loses_the_very_member
  - tests/unit/test_exact_names.py::test_an_orphan_is_known_by_its_whole_address_and_name
  - tests/unit/test_exact_names.py::test_haproxy_is_told_of_the_very_server
  - tests/unit/test_exact_names.py::test_verify_tells_of_the_very_machine
  - tests/unit/test_exact_names.py::test_snapshots_of_another_cluster_are_never_taken_for_ones_own
  - tests/unit/plugins/module_utils/preflight/test_preflight_cluster.py::test_fault_37_names_and_addresses_that_contain_one_another_are_different
  - tests/unit/plugins/module_utils/reset/test_host_reset_net.py::test_names_that_contain_ours_are_others
  - tests/integration/test_bootstrap_token.py::test_all_tokens_of_one_description_are_deleted
  - tests/integration/test_node_reset.py::test_everything_of_ours_goes_and_nothing_else
38:
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_38_a_host_that_cannot_answer_stops_the_run
  - tests/unit/plugins/plugin_utils/test_hosts_read.py::test_fault_38_who_is_away_and_who_is_misconfigured
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_34_and_38_read_only_etc
  - tests/unit/plugins/action/test_upgrade_record.py::test_a_record_that_cannot_be_written_stops_the_run
  - tests/unit/plugins/action/test_kubeconfig.py::test_a_failed_write_leaves_the_old_file_and_no_other
39:
  - tests/unit/plugins/module_utils/site/test_site_plan.py::test_fault_39_an_unreachable_worker_is_left_out
  - tests/unit/plugins/module_utils/common/test_text_tables.py::test_plan_of_many_hosts_is_by_action
  - tests/unit/plugins/module_utils/verify/test_verify.py::test_many_names_are_cut
40:
  - python3 -m tests.faults secrets
  - tests/e2e/test_site.py::test_no_secret_is_in_the_log_or_in_a_process
  - tests/e2e/test_site.py::test_no_secret_is_left_in_a_temporary_file
  - tests/unit/plugins/module_utils/kubeadm/test_kubeadm_host.py::test_configuration_is_passed_in_memory
  - tests/unit/plugins/module_utils/host/test_host_files.py::test_diff_shows_text_hides_secrets_and_counts_binary
  - tests/unit/plugins/modules/test_host_config.py::test_a_secret_is_in_no_part_of_the_result
  - tests/unit/plugins/module_utils/backup/test_backup_config.py::test_secrets_are_not_printed
  - tests/unit/plugins/modules/test_encryption_key.py::test_the_error_about_a_damaged_file_does_not_quote_it
41:
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_41_eviction_with_both_numbers
  - tests/unit/plugins/module_utils/preflight/test_preflight_hosts.py::test_fault_41_image_gc_with_both_numbers
  - tests/unit/plugins/module_utils/upgrade/test_upgrade_gates.py::test_both_numbers_are_said
  - tests/unit/plugins/modules/test_image_pins.py::test_what_is_needed_is_never_unpinned
  - tests/integration/test_image_pins.py::test_pins_come_and_go_as_predicted
42:
  - tests/unit/plugins/module_utils/kubeadm/test_static_pods.py::test_fault_42_change_and_rollback_fail
  - tests/unit/plugins/module_utils/kubeadm/test_static_pods.py::test_unhealthy_components_are_rolled_back
43:
  - python3 -m tests.faults power-cuts

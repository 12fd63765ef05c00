---
# Every place that advises a rollback of the whole cluster or a reset, and the condition under which it does so.
# test_destructive_advice.py fails for a place that is not listed. Before you add one, answer these questions:
#
# - Can it be printed while etcd has quorum?
# - Can it be printed when a host merely could not be reached or read?
# - Can it be printed for a machine with another role, or from another cluster?
# - Is there a cheaper repair? Then that comes first, and this is an alternative that states its condition.
#
# "restore" is advice in words, and "snapshot" is a rerun with that option. recover_quorum only reports until it is
# confirmed, and refuses while a majority serves or can be started. reset refuses a part of a running cluster.

module_utils/certificates/renewal_plan.py _other_causes (recover_quorum): >-
  The API is down and too few etcd hosts respond. It follows "start the others", for permanently lost hosts.
module_utils/etcd/diagnosis.py _stray_step (restore, restore_etcd): >-
  etcd has raised CORRUPT for the whole cluster. It is the last alternative, for data on which no majority agrees.
module_utils/etcd/diagnosis.py all_findings (recover_quorum): >-
  Less than a majority is healthy or serves reads. It follows "start the missing members", for permanently lost ones.
module_utils/kubeadm/resumed_files.py lost_keys_step (reset): >-
  No API server responds, and a shared key is damaged. It follows "restore the key", for a cluster that was never used.
module_utils/kubeadm/run.py plan_kubeadm (reset): >-
  The host has an interrupted init and is to join, or the reverse. It follows "finish that", for a host that is not needed.
module_utils/preflight/cluster.py placed_intermediate (reset): >-
  The cluster is new, and its unfinished init has an unusable CA. It follows the change of the variables.
module_utils/reconcile/plan.py choose_source (recover_quorum): >-
  No API server responds, and no restore is unfinished. It follows "start the control planes", for a lost quorum.
module_utils/removal/checks.py RECOVER (recover_quorum): A constant.
module_utils/removal/checks.py _etcd (recover_quorum): >-
  No member has confirmed a quorum. It follows "start the members", for a permanently lost majority.
module_utils/removal/checks.py _last_api_step (reset): >-
  The operator removes every control plane of the inventory, without a replacement. It follows "add one first".
module_utils/reset/checks.py check_owner (reset): >-
  The operator has confirmed the reset of this host, and another tool has set it up.
module_utils/restore/cluster_plan.py _require_wiped (reset): >-
  The operator restores the cluster, and an etcd machine has data. It follows "take a new snapshot".
module_utils/restore/credentials.py admin_problems (snapshot): The operator restores a snapshot, and needs another one.
module_utils/restore/data_dir_run.py _source_identity (recover_quorum): >-
  The operator recovers from a member without usable data. It follows "recover from another survivor".
module_utils/restore/pki_archive.py check_archive (reset): >-
  The operator restores the cluster, and the host has another PKI. It follows "use this host's own archive".
module_utils/restore/recover_plan.py _no_survivor (restore_cluster, snapshot): >-
  Quorum is lost, no host has usable data, and each host was read or is in lost_nodes.
module_utils/restore/restore_plan.py host_problems (restore_cluster): >-
  The operator restores a snapshot, no host can run etcd, and each host was read or is in lost_nodes.
module_utils/restore/wal.py USE_OTHER_SOURCE (recover_quorum): A constant.
module_utils/restore/wal.py _damaged_log (recover_quorum): >-
  The operator recovers from a member whose log is damaged. It follows "recover from another survivor".
module_utils/site/checks.py RESTORE (restore_etcd): A constant.
module_utils/site/checks.py _check_api (restore_etcd): >-
  The operator restores the cluster, but an API server responds. It follows "run site", for a rollback on purpose.
module_utils/site/checks.py _used_machine_step (recover_quorum, reset, restore_etcd): >-
  The operator restores the cluster, no API server responds, and a control plane is not fresh. Its own data comes first.
module_utils/site/checks.py dead_cluster_step (recover_quorum, reset, restore_cluster): >-
  No API server is ready. All follow "start it". recover_quorum needs a possible survivor, and no member with quorum.
  The others need every control plane and etcd host read, and no API server that responds. restore_cluster also needs
  all control planes fresh.
module_utils/cluster/foreign.py _host_step (reset): >-
  Another tool has set up this host, but not the cluster. It is for a host on which nothing is needed.
module_utils/site/node_actions.py _check_blank (reset): >-
  A host that is to join is no node, but has etcd data or static pods. It is for a host on which nothing is needed.
module_utils/site/node_actions.py _unfinished (reset): The host has an unfinished init, and another cluster responds.
module_utils/site/node_actions.py check_ca (reset): The host has another cluster's CA. It follows "check its address".
module_utils/site/node_actions.py reset_step (reset): A helper. Its callers are listed.
module_utils/site/plan.py _new_cluster (reset): No cluster has ever run, and several hosts have different unfinished inits.
module_utils/snapshot/isolated_etcd.py apply_log (snapshot): >-
  The operator recovers from a member on whose data etcd does not start. It follows "recover from another member".
module_utils/verify/etcd_start.py _lost_data (restore): >-
  A member has no data, and etcd has no quorum. It follows "mount its disk", for a cluster without other members.
module_utils/verify/known_errors.py _replace_member (recover_quorum, restore, restore_etcd): >-
  etcd itself logs that its data is damaged. restore_etcd is for the inventory's only member. Otherwise recover_quorum
  follows replace_node and "start the others", for a permanently lost majority.
plugin_utils/site/own_ca_checks.py _different (reset): >-
  The cluster is new, and the host has another CA than the inventory. It follows "correct the variables".
plugin_utils/steps/recovery/etcd_space_plan.py member_with_quorum (recover_quorum): >-
  No member completed a linearizable read. It follows "start the missing members", for permanently lost ones.
plugin_utils/steps/removal/removal_plan.py FIX (recover_quorum): A constant.
plugin_utils/steps/removal/removal_plan.py plan (recover_quorum): >-
  The API cannot be read. It follows "fix this problem", for a permanently lost quorum.
roles/kube_monitor/files/rules.yml (recover_quorum): >-
  The alert EtcdQuorumLost. It follows "start the members", for permanently lost ones.

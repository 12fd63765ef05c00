---
etcd_cert_sans: []
etcd_ca_host: "{{ inventory_hostname }}"
etcd_ca_cert: ""
etcd_ca_key: ""
etcd_encryption_algorithm: ECDSA-P256
etcd_profile: default
etcd_heartbeat_ms: 0
etcd_election_ms: 0
etcd_quota_mib: 2048
etcd_max_request_kib: 1536
etcd_compaction_mode: periodic
etcd_compaction_retention: "0"
etcd_metrics_urls: ["http://127.0.0.1:2381"]
etcd_extra_env: {}
etcd_limit_nofile: 65536
etcd_oom_score_adjust: -999
etcd_started: false
etcd_cluster_token: "{{ kube_cluster_name }}"
etcd_member_urls: ["https://127.0.0.1:2379"]
etcd_joining: []
etcd_seed: "{{ inventory_hostname }}"
etcd_confirm_no_tolerance: false
etcd_allow_downtime: false
etcd_restart_reads: []
etcd_stop_member: "{{ inventory_hostname }}"
etcd_stop_from: ""
etcd_stop_has_peers: true
etcd_stop_enforced: true
etcd_renew_within_days: 90
etcd_renew_valid_days: 0
etcd_renew_all: "{{ lookup('quorum.kubeadm.renamed', 'etcd_renew_every', default=false) }}"
etcd_renew_stages: [files]
etcd_wait_seconds: 120
etcd_snapshot_directory: /var/backups/etcd
etcd_snapshot_verify: restore
etcd_snapshot_keep: 3
etcd_recover_snapshot: ""
etcd_recover_token: ""
etcd_recover_service: true
etcd_restore_sha256: ""
etcd_restore_service: true
etcd_defrag_timer: false
etcd_defrag_schedule: "*-*-* 03:30:00 UTC"
etcd_defrag_api_urls: []

---
etcd_backup_enabled: false
etcd_backup_os_family: Debian
etcd_backup_installed_packages: []
etcd_backup_snapshot: true
etcd_backup_endpoints: ["https://127.0.0.1:2379"]
etcd_backup_ca: /etc/kubernetes/pki/etcd/ca.crt
etcd_backup_cert: /etc/kubernetes/pki/etcd/healthcheck-client.crt
etcd_backup_key: /etc/kubernetes/pki/etcd/healthcheck-client.key
etcd_backup_interval_hours: 6
etcd_backup_delay_minutes: 15
etcd_backup_directory: /var/backups/kubernetes
etcd_backup_verify: drill
etcd_backup_pki_paths: [/etc/kubernetes/pki, /etc/kubernetes/encryption]
etcd_backup_recipient: ""
etcd_backup_allow_unencrypted_pki: false
etcd_backup_keep: 28
etcd_backup_max_age_days: 30
etcd_backup_old_after_hours: 13
etcd_backup_minimum_free_mib: 256
etcd_backup_peers: true
etcd_backup_peer_hosts: []
etcd_backup_ssh_port: 22
etcd_backup_destinations: []
etcd_backup_metrics_dir: ""

---
__etcd_backup_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ etcd_backup_os_family ~ '.yml') | from_yaml }}"
__etcd_backup_packages: >-
  {{ __etcd_backup_os.etcd_backup_packages
     + (['rclone'] if etcd_backup_destinations | quorum.kubeadm.as_list | selectattr('type', 'equalto', 's3') | length > 0 else []) }}
__etcd_backup_program: /usr/local/lib/quorum-kubeadm/etcd-backup.pyz
__etcd_backup_other_hosts: >-
  {{ (etcd_backup_peer_hosts | quorum.kubeadm.as_list or ansible_play_hosts) | reject('equalto', inventory_hostname) | list }}
__etcd_backup_files:
  - path: "{{ __etcd_backup_program }}"
    mode: "0755"
    content_b64: "{{ lookup('quorum.kubeadm.host_program', 'backup.main') }}"
  - path: /etc/quorum-kubeadm/etcd-backup.json
    secret_b64: "{{ __etcd_backup_config | to_json | b64encode }}"
  - path: /etc/systemd/system/quorum-kubeadm-etcd-backup.service
    content: "{{ lookup('ansible.builtin.template', 'etcd-backup.service.j2') }}"
  - path: /etc/systemd/system/quorum-kubeadm-etcd-backup.timer
    content: "{{ lookup('ansible.builtin.template', 'etcd-backup.timer.j2') }}"
# The service's sandbox must not hide any of these.
__etcd_backup_paths: >-
  {{ [etcd_backup_directory, etcd_backup_metrics_dir or '', etcd_backup_ca, etcd_backup_cert, etcd_backup_key]
     + etcd_backup_pki_paths | quorum.kubeadm.as_list
     + etcd_backup_destinations | quorum.kubeadm.as_list | selectattr('type', 'equalto', 'directory') | map(attribute='path') | list }}
__etcd_backup_peer_files:
  - path: /etc/ssh/sshd_config.d/60-quorum-kubeadm-etcd-backup.conf
    mode: "0600"
    content: "{{ lookup('ansible.builtin.template', 'sshd.conf.j2') }}"
__etcd_backup_directories:
  - path: /etc/quorum-kubeadm
  - path: /usr/local/lib/quorum-kubeadm
# sshd requires a chroot directory to be owned by root.
__etcd_backup_peer_directories:
  - path: /var/lib/etcd-backup
  - path: /var/lib/etcd-backup/sets
    mode: "0700"
    owner: etcd-backup
    group: etcd-backup
__etcd_backup_config:
  cluster: "{{ kube_cluster_name }}"
  host: "{{ inventory_hostname }}"
  snapshot: "{{ etcd_backup_snapshot | bool }}"
  kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
  endpoints: "{{ etcd_backup_endpoints | quorum.kubeadm.as_list }}"
  ca: "{{ etcd_backup_ca }}"
  cert: "{{ etcd_backup_cert }}"
  key: "{{ etcd_backup_key }}"
  directory: "{{ etcd_backup_directory }}"
  verify: "{{ etcd_backup_verify }}"
  pki: "{{ etcd_backup_pki_paths | quorum.kubeadm.as_list }}"
  recipient: "{{ etcd_backup_recipient }}"
  allow_unencrypted_pki: "{{ etcd_backup_allow_unencrypted_pki | bool }}"
  keep: "{{ etcd_backup_keep | int }}"
  max_age_days: "{{ etcd_backup_max_age_days | int }}"
  interval_hours: "{{ etcd_backup_interval_hours | int }}"
  delay_minutes: "{{ etcd_backup_delay_minutes | int }}"
  old_after_hours: "{{ etcd_backup_old_after_hours | int }}"
  minimum_free_mib: "{{ etcd_backup_minimum_free_mib | int }}"
  address: "{{ kube_node_address if etcd_backup_peers | bool else '' }}"
  ssh_port: "{{ etcd_backup_ssh_port | int }}"
  destinations: "{{ etcd_backup_destinations | quorum.kubeadm.as_list }}"
  metrics_dir: "{{ etcd_backup_metrics_dir }}"
# The days and hours of the timer. systemd refuses a step of 24 hours.
__etcd_backup_calendar: >-
  {{ {24: '*-*-* 00', 168: 'Sun *-*-* 00'}.get(etcd_backup_interval_hours | int, '*-*-* 00/' ~ etcd_backup_interval_hours | int) }}

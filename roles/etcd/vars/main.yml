---
__etcd_peer_url: https://{{ kube_node_address | quorum.kubeadm.host_port(2380) }}
__etcd_start_seconds: 600
# The service's group may read the member's keys. adopt overrides this for a stacked member, which runs as root.
__etcd_key_group: etcd
__etcd_directories:
  - path: /etc/kubernetes
  - path: /etc/kubernetes/pki
  - path: /etc/kubernetes/pki/etcd
  - path: /etc/etcd
  - path: /etc/systemd/system/etcd.service.d
  - path: /var/lib/etcd
    mode: "0700"
    owner: etcd
    group: etcd
__etcd_environment:
  name: "{{ inventory_hostname }}"
  address: "{{ kube_node_address }}"
  profile: "{{ etcd_profile }}"
  heartbeat_ms: "{{ etcd_heartbeat_ms }}"
  election_ms: "{{ etcd_election_ms }}"
  quota_mib: "{{ etcd_quota_mib }}"
  max_request_kib: "{{ etcd_max_request_kib }}"
  compaction_mode: "{{ etcd_compaction_mode }}"
  compaction_retention: "{{ etcd_compaction_retention }}"
  metrics_urls: "{{ etcd_metrics_urls | quorum.kubeadm.as_list }}"
  extra_env: "{{ etcd_extra_env | quorum.kubeadm.as_dict }}"
__etcd_files:
  - path: /etc/systemd/system/etcd.service
    content: "{{ lookup('ansible.builtin.template', 'etcd.service.j2') }}"
  # This file is not in `reads` below, because systemd applies it without a restart.
  - path: /etc/systemd/system/etcd.service.d/20-quorum-kubeadm-mounts.conf
    content: |
      # Kept by quorum.kubeadm.
      [Unit]
      RequiresMountsFor=/etc/kubernetes /var/lib/etcd
  - path: /etc/etcd/etcd.env
    content: "{{ __etcd_environment | quorum.kubeadm.etcd_environment }}"
__etcd_unit:
  name: etcd.service
  reads: [/usr/bin/etcd, /etc/systemd/system/etcd.service, /etc/etcd/etcd.env]
# In check mode nothing was written, so use what the main entry point predicted.
__etcd_stale_units: "{{ __etcd_config.stale_units if ansible_check_mode and __etcd_config is defined else __etcd_restart.stale_units }}"
__etcd_documents: >-
  {{ {'name': inventory_hostname, 'address': kube_node_address,
      'ignore_preflight_errors': kube_ignore_preflight_errors | quorum.kubeadm.as_list}
     | quorum.kubeadm.etcd_documents(kube_version | quorum.kubeadm.as_version,
                                     etcd_cert_sans | quorum.kubeadm.as_list, etcd_encryption_algorithm,
                                     certificate_days=kube_certificate_valid_days, ca_days=kube_ca_valid_days) }}
# The CA from etcd_ca_host. It is empty if this host already has it.
__etcd_ca_pair: >-
  {{ ['', ''] if __etcd_ca_files is skipped
     else __etcd_ca_files.results | map(attribute='content') | map('b64decode') | list }}
__etcd_others: >-
  {{ etcd_initial_members | quorum.kubeadm.as_dict | dict2items | rejectattr('key', 'equalto', inventory_hostname) | map(attribute='value')
     | map('regex_replace', ':2380$', ':2379') | list }}
__etcd_at_once: "{{ ansible_forks | int >= etcd_initial_members | quorum.kubeadm.as_dict | length }}"

---
__kube_monitor_directory: /etc/quorum-kubeadm/monitoring
__kube_monitor_metrics: /var/lib/quorum-kubeadm-metrics
__kube_monitor_program: /usr/local/lib/quorum-kubeadm/host-metrics.pyz
__kube_monitor_relays: >-
  {{ kube_monitor_host_roles | quorum.kubeadm.as_list
     | quorum.kubeadm.monitor_relays(kube_node_address, kube_monitor_readers | quorum.kubeadm.as_list, kube_monitor_haproxy_port | int) }}
__kube_monitor_cluster:
  name: "{{ kube_cluster_name }}"
  vip: "{{ kube_vip }}"
  local_proxies: "{{ kube_local_proxy | bool }}"
  api_port: "{{ kube_api_port | int }}"
  bind_port: "{{ kube_api_bind_port | int }}"
  kubelets_verified: "{{ kube_kubelet_serving_certificates | bool }}"
  http2_option: "{{ kube_monitor_http2_option | bool }}"
  thanos: "{{ __kube_monitor_thanos.scraped | default([]) }}"
  extra_metrics: "{{ kube_monitor_extra_metrics | quorum.kubeadm.as_dict }}"
  rule_files: "{{ __kube_monitor_rule_paths }}"
__kube_monitor_rule_files: >-
  {{ kube_monitor_rule_files | quorum.kubeadm.as_list | quorum.kubeadm.monitor_rule_files(validate=kube_monitor_server | bool) }}
__kube_monitor_rule_paths: "{{ __kube_monitor_rule_files | map(attribute='path') | list }}"
__kube_monitor_machine_files:
  - path: "{{ __kube_monitor_program }}"
    mode: "0755"
    content_b64: "{{ lookup('quorum.kubeadm.host_program', 'monitoring.host_main') }}"
  - path: /etc/quorum-kubeadm/host-metrics.json
    content: "{{ __kube_monitor_host_metrics | to_json }}"
  - path: /etc/systemd/system/quorum-kubeadm-host-metrics.service
    content: "{{ lookup('ansible.builtin.template', 'host-metrics.service.j2') }}"
  - path: /etc/systemd/system/quorum-kubeadm-host-metrics.timer
    content: "{{ lookup('ansible.builtin.template', 'host-metrics.timer.j2') }}"
__kube_monitor_host_metrics:
  # `intersect` would not keep the order, and the file would change in every run.
  roles: "{{ kube_monitor_host_roles | quorum.kubeadm.as_list }}"
  address: "{{ kube_node_address }}"
  api_port: "{{ kube_api_bind_port | int }}"
  directory: "{{ __kube_monitor_metrics }}"
__kube_monitor_exporter_files:
  - path: /etc/systemd/system/quorum-kubeadm-node-exporter.service
    content: "{{ lookup('ansible.builtin.template', 'node-exporter.service.j2') }}"
__kube_monitor_server_files:
  - path: /etc/systemd/system/quorum-kubeadm-prometheus.service
    content: "{{ lookup('ansible.builtin.template', 'prometheus.service.j2') }}"
  - path: /etc/systemd/system/quorum-kubeadm-alertmanager.service
    content: "{{ lookup('ansible.builtin.template', 'alertmanager.service.j2') }}"
  # Receivers have passwords.
  - path: "{{ __kube_monitor_directory }}/alertmanager.yml"
    mode: "0640"
    group: kube-monitor
    secret_b64: "{{ kube_monitor_receivers | quorum.kubeadm.as_dict | quorum.kubeadm.alertmanager_config | b64encode }}"
    validate: [amtool, check-config, "{}"]
__kube_monitor_port_files:
  - path: "{{ __kube_monitor_directory }}/alertmanager.nft"
    content: "{{ lookup('ansible.builtin.template', 'alertmanager.nft.j2') }}"
  - path: "{{ __kube_monitor_gossip_file }}"
    content: "{{ __kube_monitor_gossip_config | to_json }}"
  - path: /etc/systemd/system/nftables.service.d/quorum-kubeadm-alertmanager.conf
    content: |
      # Kept by quorum.kubeadm.
      # nftables.service flushes all tables when it starts or reloads.
      [Service]
      ExecStartPost=-/usr/sbin/nft -f {{ __kube_monitor_directory }}/alertmanager.nft
      ExecReload=-/usr/sbin/nft -f {{ __kube_monitor_directory }}/alertmanager.nft
__kube_monitor_peers: "{{ kube_monitor_peers | quorum.kubeadm.as_list }}"
__kube_monitor_gossip: "{{ kube_node_address | quorum.kubeadm.host_port(9094) if __kube_monitor_peers else '' }}"
__kube_monitor_gossip_tls: "{{ kube_monitor_gossip_tls | bool and __kube_monitor_peers | length > 0 }}"
__kube_monitor_gossip_file: "{{ __kube_monitor_directory }}/alertmanager-tls.yml"
__kube_monitor_gossip_config:
  tls_server_config:
    cert_file: "{{ __kube_monitor_directory }}/client.pem"
    key_file: "{{ __kube_monitor_directory }}/client.pem"
    client_ca_file: "{{ __kube_monitor_directory }}/ca.crt"
    client_auth_type: RequireAndVerifyClientCert
  tls_client_config:
    cert_file: "{{ __kube_monitor_directory }}/client.pem"
    key_file: "{{ __kube_monitor_directory }}/client.pem"
    ca_file: "{{ __kube_monitor_directory }}/ca.crt"
    # Only the monitors' certificates are valid for this name.
    server_name: thanos.quorum-kubeadm.invalid
__kube_monitor_serves: "{{ kube_monitor_thanos | bool or kube_monitor_gossip_tls | bool }}"
__kube_monitor_addon_program: /usr/local/lib/quorum-kubeadm/addon-metrics.pyz
__kube_monitor_thanos: "{{ kube_monitor_thanos_setup | quorum.kubeadm.as_dict }}"
__kube_monitor_runs_thanos: "{{ kube_monitor_thanos | bool and 'monitor' in kube_monitor_host_roles | quorum.kubeadm.as_list }}"
__kube_monitor_thanos_directory: /etc/quorum-kubeadm/monitoring/thanos
__kube_monitor_thanos_programs: /usr/local/lib/quorum-kubeadm/thanos
__kube_monitor_thanos_bucket_file: /etc/quorum-kubeadm/monitoring/thanos/bucket.json
__kube_monitor_thanos_bucket: "{{ kube_monitor_thanos_s3 | quorum.kubeadm.as_dict | quorum.kubeadm.thanos_bucket_config | b64encode }}"
__kube_monitor_thanos_tls: >-
  --grpc-server-tls-cert={{ __kube_monitor_directory }}/client.pem --grpc-server-tls-key={{ __kube_monitor_directory }}/client.pem
  --grpc-server-tls-client-ca={{ __kube_monitor_directory }}/ca.crt --grpc-grace-period=5s
__kube_monitor_thanos_removal:
  units:
    - {name: quorum-kubeadm-thanos-compact.service, enabled: false, state: stopped}
    - {name: quorum-kubeadm-thanos-query.service, enabled: false, state: stopped}
    - {name: quorum-kubeadm-thanos-store.service, enabled: false, state: stopped}
    - {name: quorum-kubeadm-thanos-sidecar.service, enabled: false, state: stopped}
  absent:
    - /etc/systemd/system/quorum-kubeadm-thanos-compact.service
    - /etc/systemd/system/quorum-kubeadm-thanos-query.service
    - /etc/systemd/system/quorum-kubeadm-thanos-store.service
    - /etc/systemd/system/quorum-kubeadm-thanos-sidecar.service
    - /etc/systemd/system/nftables.service.d/quorum-kubeadm-thanos.conf
    - /etc/quorum-kubeadm/monitoring/thanos/bucket.json

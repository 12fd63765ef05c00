---
# The packages would start services that listen on all addresses.
- name: Monitor | Mask the packages' default services
  quorum.kubeadm.host_config:
    units: [{name: "{{ __kube_monitor_package }}.service", masked: true}]
  loop: "{{ ['prometheus', 'prometheus-alertmanager'] | difference(kube_monitor_installed_packages | quorum.kubeadm.as_list) }}"
  loop_control:
    loop_var: __kube_monitor_package
  when: kube_monitor_server | bool

- name: Monitor | Install Prometheus and Alertmanager
  quorum.kubeadm.host_packages:
    names: "{{ ['prometheus', 'prometheus-alertmanager'] + (['nftables'] if __kube_monitor_peers else []) }}"
    installed: "{{ kube_monitor_installed_packages }}"
    manager: apt
    recommended: false
  when: kube_monitor_server | bool

- name: Monitor | Write the nftables rules and TLS settings for Alertmanager's cluster port
  quorum.kubeadm.host_config:
    directories:
      - path: /etc/quorum-kubeadm
      - path: "{{ __kube_monitor_directory }}"
      - path: /etc/systemd/system/nftables.service.d
    files: "{{ __kube_monitor_port_files }}"
  when: kube_monitor_server | bool and __kube_monitor_peers | length > 0

- name: Monitor | Install Thanos and check its bucket
  ansible.builtin.include_tasks: thanos_install.yml
  when: __kube_monitor_thanos | length > 0

- name: Monitor | Write configuration, targets, rules and dashboards
  quorum.kubeadm.host_config:
    users: [kube-monitor]
    directories:
      - path: /etc/quorum-kubeadm
      - path: "{{ __kube_monitor_directory }}"
      - path: "{{ __kube_monitor_directory }}/targets"
      - path: "{{ __kube_monitor_directory }}/consoles"
      - path: "{{ __kube_monitor_directory }}/rules.d"
    files: >-
      {{ [{'path': __kube_monitor_directory ~ '/ca.crt', 'content': kube_monitor_ca}]
         + (kube_monitor_hosts | quorum.kubeadm.as_dict
            | quorum.kubeadm.monitor_files(inventory_hostname, __kube_monitor_directory, __kube_monitor_cluster))
         + __kube_monitor_rule_files
         + (__kube_monitor_server_files if kube_monitor_server | bool else []) }}
    prune: [monitor_rules]
    units: "{{ __kube_monitor_units if kube_monitor_server | bool else [] }}"
  register: __kube_monitor_server_config
  vars:
    __kube_monitor_prometheus_reads:
      - /etc/systemd/system/quorum-kubeadm-prometheus.service
      - "{{ __kube_monitor_directory }}/prometheus.yml"
      - "{{ __kube_monitor_directory }}/rules.yml"
    __kube_monitor_units:
      - name: quorum-kubeadm-prometheus.service
        enabled: true
        state: started
        reads: "{{ __kube_monitor_prometheus_reads + __kube_monitor_rule_paths }}"
      - name: quorum-kubeadm-alertmanager.service
        enabled: true
        state: started
        reads:
          - /etc/systemd/system/quorum-kubeadm-alertmanager.service
          - "{{ __kube_monitor_directory }}/alertmanager.yml"
  notify: Restart monitoring services with outdated settings

- name: Monitor | Configure Thanos
  ansible.builtin.include_tasks: thanos.yml
  when: __kube_monitor_thanos | length > 0

- name: Monitor | Run pending restarts
  ansible.builtin.meta: flush_handlers

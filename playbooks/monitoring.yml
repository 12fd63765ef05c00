---
# Watches the cluster from the hosts of the group kube_monitor, one or two outside of it; the load balancers will do. They get
# Prometheus, Alertmanager and this collection's rules, and every machine gets node_exporter.
# Changes: the monitors, and what lets them read metrics on every machine. Nothing that runs restarts.
#   --check                           print what would be changed
# Run it again when the inventory has other machines: site does so too.

- name: Monitoring | Read every host
  # monitoring_hosts: the hosts of the run, when another playbook imports this one. None without monitors.
  hosts: >-
    {{ monitoring_hosts if monitoring_hosts is defined
       else (['kube_monitor'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all,
                                                             'Put one or two machines that watch the cluster into the group kube_monitor'))
            + (['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | select('in', groups) | list) }}
  gather_facts: false
  tasks:
    - name: Monitoring | Take the run lock
      ansible.builtin.import_tasks: tasks/take_run_lock.yml

    - name: Monitoring | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Monitoring | Read the host's facts
      quorum.kubeadm.node_info:
        packages: [nftables, prometheus, prometheus-alertmanager, prometheus-node-exporter]
      register: __kube_monitor_node

    - name: Monitoring | Check the settings, and that each distribution has the packages
      ansible.builtin.import_tasks: tasks/check_stages.yml
      vars:
        later_stages:
          monitoring: "{{ ansible_play_hosts }}"

    - name: Monitoring | Group the hosts that respond
      ansible.builtin.group_by:
        key: kube_monitored
      changed_when: false # groups live in this run's memory only

- name: Machines | Let the monitors read metrics
  hosts: "{{ groups['kube_monitored'] | default([]) }}"
  gather_facts: false
  vars:
    kube_monitor_host_roles: "{{ __certificate_roles }}"
    kube_monitor_readers: "{{ (groups['kube_monitor'] | quorum.kubeadm.node_addresses(hostvars)).values() | sort }}"
    kube_monitor_installed_packages: &packages >-
      {{ __kube_monitor_node.node.packages | dict2items | selectattr('value') | map(attribute='key') | list }}
    kube_monitor_haproxy_port: "{{ kube_lb_health_port | default(8405) }}"
  tasks:
    - name: Machines | Let the monitors read metrics
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor
        tasks_from: machine

- name: Monitors | Watch the cluster
  hosts: "{{ groups['kube_monitored'] | default([]) | intersect(groups['kube_monitor'] | default([])) }}"
  gather_facts: false
  vars:
    kube_monitor_hosts: "{{ __cluster | quorum.kubeadm.monitored_hosts(hostvars, groups['kube_monitor'] | difference(__cluster.leaving)) }}"
    kube_monitor_peers: >-
      {{ (groups['kube_monitor'] | difference([inventory_hostname]) | quorum.kubeadm.node_addresses(hostvars)).values() | sort }}
    kube_monitor_installed_packages: *packages
    kube_monitor_http2_option: "{{ [__kube_monitor_node.node.os.id, __kube_monitor_node.node.os.version] != ['ubuntu', '22.04'] }}"
    kube_monitor_ca: "{{ __kube_monitor_authority.ca }}"
    # One that has just responded.
    kube_monitor_ca_host: >-
      {{ (__cluster.control_planes | select('in', groups['kube_monitored']) | list + __cluster.control_planes) | first }}
  tasks:
    - name: Monitors | Create or renew the client certificate
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor
        tasks_from: certificate

    - name: Monitors | Configure Prometheus and Alertmanager
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor

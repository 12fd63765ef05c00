---
# Installs Prometheus, Alertmanager and the alert rules on the one or two hosts in the kube_monitor group, and node_exporter on
# every machine. The monitors run outside the cluster; the load balancers are a good place for them.
# Changes: The monitors, and their access to the metrics on every machine. No running cluster component restarts.
#   --check  Show what would change
# Run it again after you add or remove machines. site does this automatically.
# `make docs` generates this comment from monitoring.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: monitoring

- name: Monitoring | Read every host
  # A playbook that imports this one passes its hosts in monitoring_hosts, which is empty if there are no monitors.
  hosts: >-
    {{ monitoring_hosts if monitoring_hosts is defined
       else (['kube_monitor'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all,
                                                             'Put one or two machines that watch the cluster into the group kube_monitor'))
            + (['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | select('in', groups) | list) }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Monitoring | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Monitoring | Read the host's facts
      quorum.kubeadm.node_info:
        packages: [nftables, prometheus, prometheus-alertmanager, prometheus-node-exporter]
      register: __kube_monitor_node

    - name: Monitoring | Check the settings, and that each distribution has the packages
      ansible.builtin.import_tasks: tasks/cluster/check_stages.yml
      vars:
        later_stages:
          monitoring: "{{ ansible_play_hosts }}"

    - name: Monitoring | Plan the run
      quorum.kubeadm.step:
        name: monitoring_plan
        args:
          cluster: "{{ __cluster.layout }}"
      register: __monitoring
      run_once: true

    - name: Monitoring | Group the hosts that respond
      ansible.builtin.group_by:
        key: kube_monitored
      changed_when: false # changes only the in-memory inventory

    - name: Monitoring | Give each monitor its inputs
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __monitoring.members }}"

- name: Machines | Expose metrics to the monitors
  hosts: "{{ groups['kube_monitored'] | default([]) }}"
  gather_facts: false
  vars:
    kube_monitor_host_roles: "{{ __cluster.host_roles[inventory_hostname] }}"
    kube_monitor_readers: "{{ __monitoring.readers }}"
    kube_monitor_installed_packages: "{{ __kube_monitor_node.node.installed_packages }}"
    kube_monitor_haproxy_port: "{{ kube_lb_health_port | default(8405) }}"
  tasks:
    - name: Machines | Expose metrics to the monitors
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor
        tasks_from: machine

- name: Monitors | Configure Prometheus and Alertmanager
  hosts: "{{ groups['kube_monitoring_server'] | default([]) }}"
  gather_facts: false
  vars:
    kube_monitor_hosts: "{{ __monitoring.targets }}"
    kube_monitor_peers: "{{ __inputs.peers }}"
    kube_monitor_installed_packages: "{{ __kube_monitor_node.node.installed_packages }}"
    kube_monitor_http2_option: "{{ __inputs.http2_option }}"
    kube_monitor_ca: "{{ __kube_monitor_authority.ca }}"
    kube_monitor_ca_host: "{{ __monitoring.ca_host }}"
    kube_monitor_thanos_setup: "{{ __thanos_plan.setup | default({}) }}"
  tasks:
    # This follows the previous play, which has removed Thanos from former monitors.
    - name: Monitors | Read the state of Thanos
      quorum.kubeadm.thanos_info:
      register: __thanos_info
      when: kube_monitor_thanos | default(false) | bool

    - name: Monitors | Plan Thanos and place its compactor
      quorum.kubeadm.step:
        name: thanos_plan
        args:
          monitors: "{{ __cluster.monitors }}"
      register: __thanos_plan
      when: kube_monitor_thanos | default(false) | bool

    - name: Monitors | Create or renew the client certificate
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor
        tasks_from: certificate

    - name: Monitors | Configure Prometheus and Alertmanager
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_monitor

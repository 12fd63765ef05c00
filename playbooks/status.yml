---
# Shows versions, nodes, etcd, the VIP, disks, certificates, backups, unfinished operations and current problems. Works while the
# API or any machine is down, and succeeds whatever it finds.
# Changes: Nothing.
#   -e output=json       Report format (table)
#   -e output_file=FILE  Also write the JSON document to this file on the Ansible host
# `make docs` generates this comment from status.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: status
    version_unused: true

- name: Status | Read the hosts and the cluster
  hosts: "{{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Status | Read whatever responds
      # A host with a dead disk can accept a connection and then never answer.
      timeout: "{{ (60 * kube_timeout_factor | float) | int }}"
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the report lists all failures together
      block:
        # The only task that tries every host, so dead machines cost one SSH timeout in total.
        - name: Status | Read the host's facts and certificates
          quorum.kubeadm.node_info:
            health: true
            etcd: true
            api_urls: "{{ __cluster.api_urls if inventory_hostname in __cluster.control_planes else [] }}"
            certificates:
              name: "{{ inventory_hostname }}"
              roles: "{{ __cluster.host_roles[inventory_hostname] }}"
              address: "{{ kube_node_address }}"
              api_names: ["{{ kube_vip }}"]
              api_port: "{{ kube_api_bind_port }}"
          register: __status_node

        - name: Status | Read the state of the backups
          quorum.kubeadm.etcd_backup:
            state: queried
          register: __status_backup
          when: __status_node.node.backups | default(none) is not none

        - name: Status | Choose the host that calls the API
          quorum.kubeadm.step:
            name: status_plan
            args:
              control_planes: "{{ __cluster.control_planes }}"
              endpoints: "{{ __cluster.api_urls }}"
              kubeconfig: "{{ kube_kubeconfig }}"
              version: "{{ __cluster.version }}"
              default_version: "{{ kube_version | quorum.kubeadm.as_version }}"
          register: __status_plan
          run_once: true

        - name: Status | Check the cluster once
          quorum.kubeadm.cluster_verify:
            kubeconfig: "{{ __status_plan.api.kubeconfig }}"
            endpoints: "{{ __status_plan.api.endpoints }}"
            vip_url: "{{ __cluster.vip_url }}"
            name_url: "{{ __cluster.known_urls | reject('in', __cluster.api_urls) | first | default(omit) }}"
            api_port: "{{ kube_api_bind_port }}"
            version: "{{ __status_plan.version }}"
            control_planes: "{{ __cluster.control_planes }}"
            workers: "{{ __cluster.workers }}"
            pod_network: "{{ kube_cni != 'none' }}"
            probe_pods: false
            report_addons: false
            diagnosis: full
            timeout: 0
          register: __status_cluster
          delegate_to: "{{ __status_plan.api.host }}"
          run_once: true

    - name: Status | Report
      quorum.kubeadm.step:
        name: status_report
        args:
          layout: "{{ __cluster.layout }}"
          cluster_name: "{{ kube_cluster_name }}"
          vip: "{{ kube_vip }}"
          cluster: "{{ __status_cluster }}"
          certificate_warn_days: "{{ kube_certificates_warn_days | default(omit) }}"
          certificate_fail_days: "{{ kube_certificates_fail_days | default(omit) }}"
          output: "{{ lookup('quorum.kubeadm.option', 'output', playbook='status') }}"
          output_file: "{{ lookup('quorum.kubeadm.option', 'output_file', playbook='status', default=omit) }}"
      register: __status_report
      run_once: true

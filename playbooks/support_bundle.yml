---
# Writes one archive with the status, journals, system pod logs, events and configuration of the hosts, without secrets. Works
# while the API or any machine is down.
# Changes: Nothing on the hosts. The archive is written on the Ansible host.
#   --check                          Collect everything, but write no archive
#   -e support_since=AGE             Start of the time span, as an age such as 30m, 6h or 2d, or a time such as 2026-01-31T12:00:00Z (2h)
#   -e support_end=AGE               End of the time span, in the same format (now)
#   -e support_max_mib=MIB           Size limit before compression (50)
#   -e support_namespaces=NAME,NAME  Also collect the pod logs of these namespaces
#   -e support_directory=DIR         Directory for the archive on the Ansible host (the current directory)
# It also accepts the options of status.
# `make docs` generates this comment from support_bundle.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: support_bundle
    version_unused: true

- name: Start | Validate the request
  hosts: &hosts >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Start | Validate the request
      quorum.kubeadm.step:
        name: support_plan
        args:
          since: "{{ lookup('quorum.kubeadm.option', 'support_since') }}"
          end: "{{ lookup('quorum.kubeadm.option', 'support_end', default=omit) }}"
          max_mib: "{{ lookup('quorum.kubeadm.option', 'support_max_mib') }}"
          namespaces: "{{ lookup('quorum.kubeadm.option', 'support_namespaces', default=omit) }}"
          directory: "{{ lookup('quorum.kubeadm.option', 'support_directory', default=omit) }}"
          cluster_name: "{{ kube_cluster_name }}"
      register: __support
      run_once: true

- name: Status
  ansible.builtin.import_playbook: status.yml
  vars:
    __imported: true

- name: Collect | Collect the logs and write the archive
  hosts: *hosts
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Collect | Divide the size limit among the hosts
      quorum.kubeadm.step:
        name: support_shares
        args:
          request: "{{ __support.request }}"
      register: __support_hosts
      run_once: true

    - name: Collect | Read the host's logs and configuration
      quorum.kubeadm.step:
        name: support_collect
        args:
          request: "{{ __support.request }}"
          max_bytes: "{{ __support_hosts.shares[inventory_hostname] }}"
      register: __support_part
      when: inventory_hostname in __support_hosts.shares
      timeout: "{{ (300 * kube_timeout_factor | float) | int }}"
      ignore_errors: true # noqa: ignore-errors - the summary page lists what is missing

    - name: Collect | Read the API and write the archive
      quorum.kubeadm.step:
        name: support_archive
        args:
          request: "{{ __support.request }}"
          api: "{{ __status_plan.api }}"
          endpoints: "{{ __cluster.api_urls }}"
          left_out: "{{ __support_hosts.left_out }}"
      delegate_to: "{{ __status_plan.api.host }}"
      run_once: true

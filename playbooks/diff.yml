---
# Lists every difference between the inventory and the running cluster, including manual changes to static pod manifests and
# kubelet files, and names the playbook that resolves it.
# Changes: Nothing.
#   -e diff_fail=true        Fail if there is a difference, or if something could not be compared
#   -e diff_ignore=PATTERNS  Shell patterns for differences that do not count, separated by commas
#   -e output=json           Report format (text)
#   -e output_file=FILE      Also write the JSON document to this file on the Ansible host
# `make docs` generates this comment from diff.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: diff

# A control plane comes first, because the tasks that run once read its variables.
# Every task runs in check mode. Ansible's diff mode stays off, because it would print the content of files.
- name: Diff | Compare the cluster with the inventory
  hosts: "{{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  check_mode: true
  diff: false
  vars:
    kube_preflight_api_urls: "{{ __cluster.known_urls }}"
    kube_preflight_groups: "{{ __cluster.members }}"
    kube_preflight_kubelet_config: >-
      {{ hostvars[__cluster.control_planes | first | default(inventory_hostname)].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) | quorum.kubeadm.as_dict }}
    kube_preflight_controller_manager_args: "{{ kube_control_plane_controller_manager_args | default({}) }}"
    kube_preflight_addon_modules: "{{ kube_addons | quorum.kubeadm.addon_kernel_modules }}"
    kube_preflight_swap: "{{ 'off' if 'kube_host_swap' in hostvars[inventory_hostname] else kube_host_swap | default('off') }}"
    containerd_restarts: false
    kubelet_restarts: false
    __plan: "{{ __kube_preflight_plan.plan }}"
    __kube_preflight_report_only: true
  tasks:
    - name: Diff | Find the route to the API
      ansible.builtin.import_tasks: tasks/cluster/api_route.yml

    - name: Diff | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Diff | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false

    - name: Diff | Plan what site would do
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        tasks_from: plan
        rolespec_validate: false
      run_once: true

    - name: Diff | Compare the hosts
      ansible.builtin.include_tasks: tasks/diff/host.yml
      when:
        - __plan.state == 'existing' and __kube_preflight_node.node is defined
        - inventory_hostname not in __plan.joined

    - name: Diff | Compare the objects in the cluster
      ansible.builtin.include_tasks: tasks/diff/cluster.yml
      when: __plan.state == 'existing'
      run_once: true

    - name: Diff | Report
      quorum.kubeadm.step:
        name: diff_report
        args:
          cluster: "{{ __cluster.layout }}"
          plan: "{{ __kube_preflight_plan }}"
          version: "{{ kube_version | quorum.kubeadm.as_version }}"
          api: "{{ __diff_cluster | default(omit) }}"
          labels: "{{ __diff_labels | default(omit) }}"
          pod_network: "{{ __kube_cni_running if __kube_cni_running.failed | default(false) else __kube_cni_applied | default({}) }}"
          core_addons: "{{ __core_addons | default(omit) }}"
          addons: "{{ __addons | default(omit) }}"
          ignore: "{{ lookup('quorum.kubeadm.option', 'diff_ignore', default=omit) }}"
          fail: "{{ lookup('quorum.kubeadm.option', 'diff_fail') }}"
          output: "{{ lookup('quorum.kubeadm.option', 'output') }}"
          output_file: "{{ lookup('quorum.kubeadm.option', 'output_file', default=omit) }}"
      register: __diff_report
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e diff_output=json       Old name of output (text)
#   -e diff_output_file=FILE  Old name of output_file

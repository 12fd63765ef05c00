---
# Derives the inventory from a running kubeadm cluster, takes a verified backup, and takes over the nodes one at a time.
# containerd and the kubelet restart, but no container does. The cluster keeps its settings. An etcd that kubeadm does not run is
# converted one member at a time.
# Changes: adopted.yml next to the inventory, the binaries and services of every node, and the ConfigMaps kubeadm-config and
# kubelet-config.
#   --check                          Run every check, and print the inventory, the differences, and the path to a highly available cluster
#   -e allow_downtime=true           Accept API downtime while an etcd with one or two members is converted
#   -e adopt_vip=true                Put the hand-built keepalived and HAProxy of an adopted cluster under kube_lb
#   -e adopt_vip_accept_losses=true  Let adopt_vip drop notify scripts, restricted binds and a backend's access rules
#   -e adopt_vip_rollback=true       Restore the keepalived and HAProxy from before adopt_vip
#   -e adopt_rollback=true           Restore the files and ConfigMaps from before the adoption
# It also accepts the options of verify. If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from adopt.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: adopt
    __groups_optional: true

# The run lock needs the cluster's endpoint, which this play finds. It changes no host.
- name: Plan | Read the cluster and write its inventory
  hosts: >-
    {{ [] if lookup('quorum.kubeadm.option', 'adopt_vip', playbook='adopt') or lookup('quorum.kubeadm.option', 'adopt_vip_rollback', playbook='adopt')
       else (['kube_control_plane', 'kube_node', 'etcd'] if 'kube_control_plane' in groups else ['all'])
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Plan | Read the node
      quorum.kubeadm.adopt_info:
      register: __adopt_survey
      no_log: true
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - the plan names the hosts that could not be read

    - name: Plan | Plan the run and write the inventory
      quorum.kubeadm.step:
        name: adopt_plan
        args:
          hosts: "{{ ansible_play_hosts_all }}"
          rollback: "{{ lookup('quorum.kubeadm.option', 'adopt_rollback') }}"
          allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
      run_once: true

    - name: Plan | Read the inventory again
      ansible.builtin.meta: refresh_inventory

    - name: Plan | Check that the inventory describes the cluster
      quorum.kubeadm.step:
        name: adopt_plan
        args:
          hosts: "{{ ansible_play_hosts_all }}"
          rollback: "{{ lookup('quorum.kubeadm.option', 'adopt_rollback') }}"
          allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
          reloaded: true
      register: __adopt
      run_once: true

    - name: Plan | Load the variables that check mode has not written
      ansible.builtin.include_vars:
        file: "{{ __adopt.previews[inventory_hostname] }}"
      when: inventory_hostname in __adopt.previews | default({})

    - name: Plan | Group the nodes
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __adopt.members }}"

- name: Plan | Derive the layout from the new inventory
  ansible.builtin.import_playbook: phases/layout.yml

# A control plane comes first, because the tasks that run once read its variables.
- name: Plan | Run the checks of site
  hosts: "{{ ['kube_control_plane', 'kube_node', 'kube_adopt_checked'] | select('in', groups) | list if 'kube_adopt_locked' in groups else [] }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_preflight_api_urls: "{{ __cluster.known_urls }}"
    kube_preflight_groups: "{{ __cluster.members }}"
    kube_preflight_kubelet_config: "{{ kube_control_plane_kubelet_config | default({}) | quorum.kubeadm.as_dict }}"
    kube_preflight_controller_manager_args: "{{ kube_control_plane_controller_manager_args | default({}) }}"
    kube_preflight_swap: "{{ 'off' if 'kube_host_swap' in hostvars[inventory_hostname] else kube_host_swap | default('off') }}"
    kube_control_plane_etcd_endpoints: &etcd_endpoints "{{ __cluster.etcd_urls if __cluster.external_etcd else [] }}"
    __kube_preflight_adopting: true
    __kube_preflight_converting: "{{ groups['kube_adopt_converting'] | default([]) }}"
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Check the hosts
      when: "'kube_adopt_checked' in group_names"
      block:
        - name: Plan | Load the control plane settings
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_control_plane
            tasks_from: inputs
            rolespec_validate: false

        - name: Plan | Read the host's facts
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_preflight
            rolespec_validate: false

        - name: Plan | Check the inventory and the hosts
          ansible.builtin.import_role:
            name: quorum.kubeadm.kube_preflight
            tasks_from: plan
            rolespec_validate: false
          run_once: true

        - name: Plan | Check that the node would keep its settings
          ansible.builtin.import_tasks: tasks/adopt/compare.yml
          when: "'kube_control_plane' in group_names or 'kube_node' in group_names"

- name: Prepare | Save the files of every node, and copy the software
  hosts: "{{ groups['kube_adopt_nodes'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: &software
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: &os_family "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: "{{ __cluster.software_roles[inventory_hostname] }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Prepare | Save the files, and hold the packages that would overwrite binaries
      quorum.kubeadm.adopt_node:
        state: started
        packages: >-
          {{ ['containerd', 'containerd.io', 'runc']
             + (['kubeadm', 'kubectl', 'kubelet'] if kube_source == 'bundle' or not kube_source_packages | bool else []) }}

    - name: Prepare | Copy the software
      ansible.builtin.import_tasks: tasks/software/fetch.yml

- name: Prepare | Give another tool's etcd the files that the playbooks read
  hosts: "{{ groups['kube_adopt_etcd_prepare'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: *software
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Prepare | Save the files of a dedicated machine, and copy etcd's CA to kubeadm's path
      quorum.kubeadm.adopt_node:
        state: etcd_prepared
        packages: "{{ ['etcd', 'etcd-client', 'etcd-server'] + (['kubeadm'] if kube_source == 'bundle' else []) }}"

    - name: Prepare | Install the software of a dedicated machine
      ansible.builtin.include_tasks: tasks/adopt/etcd_machine.yml
      when: "'kube_adopt_etcd_machines' in group_names"

# A running member may use these files, and cannot accept connections while one of them is replaced.
- name: Prepare | Issue etcd's certificates from its CA
  hosts: "{{ groups['kube_adopt_etcd_members'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Prepare | Issue the member's certificates
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: pki
        rolespec_validate: false
      vars:
        etcd_ca_host: "{{ __inputs.etcd_ca_host }}"
        __etcd_key_group: "{{ 'etcd' if __cluster.external_etcd else '' }}"
        # The cipher suites of a stacked member may allow only the cluster's key type.
        etcd_encryption_algorithm: >-
          {{ hostvars[inventory_hostname].etcd_encryption_algorithm | default('ECDSA-P256') if __cluster.external_etcd
             else kube_control_plane_encryption_algorithm | default('RSA-2048') }}

- name: Backup | Back up etcd and the PKI
  hosts: "{{ groups['kube_adopt_backup'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    <<: *software
    # The timer and the copies on other machines are left to site, so that a rollback has less to undo.
    etcd_backup_os_family: *os_family
    etcd_backup_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"
    etcd_backup_snapshot: "{{ __cluster.backups[inventory_hostname].snapshot }}"
    etcd_backup_cert: "{{ __cluster.backups[inventory_hostname].cert }}"
    etcd_backup_key: "{{ __cluster.backups[inventory_hostname].key }}"
    # Another tool's member may not listen on the loopback address.
    etcd_backup_endpoints: "{{ [__inputs.etcd_url] if __inputs.etcd_url is defined else __cluster.backups[inventory_hostname].endpoints }}"
    # A drill needs the collection's etcd, which a control plane has only after the conversion.
    etcd_backup_verify: >-
      {{ 'restore' if __inputs.etcd_url is defined and not __cluster.external_etcd
         else hostvars[inventory_hostname].etcd_backup_verify | default('drill') }}
    etcd_backup_enabled: false
    etcd_backup_peers: false
    etcd_backup_destinations: []
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Backup | Install etcd's tools
      quorum.kubeadm.bundle_files:
        source: "{{ kube_bundle_dir }}"
        kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
        roles: "{{ kube_bundle_roles }}"
        only: [etcdctl, etcdutl]
      when: etcd_backup_snapshot | bool

    - name: Backup | Install the backup script
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd_backup
        rolespec_validate: false

    - name: Backup | Take the backup and verify it
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd_backup
        tasks_from: now
        rolespec_validate: false

    - name: Backup | Show the backup
      ansible.builtin.debug:
        msg: "{{ __etcd_backup_now.summary }}"

- name: Nodes | Take over one node at a time
  hosts: "{{ groups['kube_adopt_pending'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    <<: *software
    kube_host_os_family: *os_family
    kube_host_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"
    kube_host_addon_modules: "{{ kube_addons | quorum.kubeadm.addon_kernel_modules }}"
    kubelet_os_family: *os_family
  tasks:
    - name: Nodes | Take over the node
      ansible.builtin.include_tasks: tasks/adopt/node.yml

- name: Etcd | Convert one member at a time
  hosts: "{{ groups['kube_adopt_etcd_convert'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Etcd | Convert the member
      ansible.builtin.include_tasks: tasks/adopt/etcd_member.yml

- name: Cluster | Make the local proxies the endpoint
  hosts: "{{ groups['kube_adopt_endpoint'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Cluster | Update admin.conf
      quorum.kubeadm.adopt_node:
        state: admins_switched
        server: "{{ __kube_local_endpoint }}"

    - name: Cluster | Update kubeadm-config, cluster-info and kube-proxy
      quorum.kubeadm.endpoint_cluster:
        kubeconfig: /etc/kubernetes/admin.conf
        endpoints: "{{ __cluster.api_urls }}"
        state: "{{ __state }}"
        target: {vip: "", port: 0, server: "", proxy_port: "{{ kube_local_proxy_port | int }}"}
      loop: [stored, switched]
      loop_control:
        loop_var: __state
      run_once: true

- name: Cluster | Store the configuration
  hosts: "{{ groups['kube_adopt_seed'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_control_plane_etcd_endpoints: *etcd_endpoints
  tasks:
    - name: Cluster | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    # These are the running settings, so no pod restarts. What the inventory adds is left to site.
    - name: Cluster | Record the settings of kube-proxy
      quorum.kubeadm.core_addons:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        kube_proxy: "{{ __adopt_survey.survey.cluster_variables.kube_control_plane_kube_proxy_config | default({}) }}"
      delegate_to: "{{ kube_api_via }}"
      when: not __adopt_survey.survey.cluster.is_stored

    - name: Cluster | Store the configuration of the cluster and the kubelets
      quorum.kubeadm.kubeadm:
        action: upload_all
        config: "{{ __kube_control_plane_init_documents }}"

    - name: Cluster | Copy the kubeconfig to the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ kube_kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
        ca_pem: "{{ __kube_preflight_plan.plan.ca_pem }}"
        endpoints: "{{ __cluster.api_urls if kube_api_via == 'localhost' else [] }}"
      no_log: true

    # This changes no label or taint. site would otherwise write the record.
    - name: Cluster | Record which control plane nodes run workloads
      quorum.kubeadm.kube_node:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        nodes: "{{ __adopt.plan.node_settings }}"
      delegate_to: "{{ kube_api_via }}"
      when: __adopt.plan.node_settings is truthy

    - name: Cluster | Delete the CA keys that kubeadm has uploaded
      quorum.kubeadm.certificate_key:
        state: absent
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      delegate_to: "{{ kube_api_via }}"

- name: Cluster | Finish the adoption of the etcd machines
  hosts: "{{ groups['kube_adopt_etcd_machines'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cluster | Release the machine to the other playbooks
      quorum.kubeadm.adopt_node:
        state: etcd_finished

- name: Cluster | Finish the adoption
  hosts: "{{ groups['kube_adopt_nodes'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cluster | Release the node to the other playbooks
      quorum.kubeadm.adopt_node:
        state: finished

- name: Rollback | Restore kubeadm's configuration
  hosts: "{{ groups['kube_adopt_rollback'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rollback | Keep the other playbooks away from the node
      quorum.kubeadm.adopt_node:
        state: reverting

    - name: Rollback | Restore the ConfigMaps
      quorum.kubeadm.adopt_node:
        state: stored
      when: "'kube_adopt_rollback_seed' in group_names"

- name: Rollback | Restore one etcd member at a time
  hosts: "{{ groups['kube_adopt_etcd_revert'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Rollback | Check the quorum, and transfer leadership
      ansible.builtin.include_tasks: tasks/service/leave.yml
      vars:
        service_stops: [etcd]
        service_etcd_member: "{{ __inputs.etcd_member }}"
      when: __inputs.is_gated

    - name: Rollback | Start the original member
      quorum.kubeadm.adopt_node:
        state: etcd_reverted
        url: "{{ __inputs.etcd_url }}"

    # The member has its original name again, and the previous task has waited for it.
    - name: Rollback | Return the member to service
      ansible.builtin.include_tasks: tasks/service/return.yml
      vars:
        service_stops: []

- name: Rollback | Restore the etcd machines
  hosts: "{{ groups['kube_adopt_etcd_forget'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rollback | Restore the other files, and delete the saved ones
      quorum.kubeadm.adopt_node:
        state: etcd_absent

- name: Rollback | Restore one node at a time
  hosts: "{{ groups['kube_adopt_rollback'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Rollback | Restore the files, and restart containerd and the kubelet
      quorum.kubeadm.adopt_node:
        state: restored

    - name: Rollback | Wait until the node is stable
      ansible.builtin.include_role:
        name: quorum.kubeadm.kubelet
        tasks_from: settle
        rolespec_validate: false

    - name: Rollback | Delete the saved files
      quorum.kubeadm.adopt_node:
        state: absent

- name: Take over the VIP
  ansible.builtin.import_playbook: phases/adopt_vip.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  when: "'kube_adopt_nodes' in groups or 'kube_vip_managed' in groups"
  vars:
    __imported: true

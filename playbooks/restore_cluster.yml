---
# Rebuilds the control plane nodes on fresh machines from the original CAs and an etcd snapshot. An external etcd cluster is
# rebuilt too. Workers are not reset; only their kubelets restart. If the control plane nodes still exist, use restore_etcd.
# Changes: The fresh control plane nodes and etcd machines, and then everything that site changes.
#   --check                         Check the files and the machines, and print the plan
#   -e snapshot=PATH                Path of the snapshot on the Ansible host (required)
#   -e pki_archive=PATH             Path of a control plane node's decrypted PKI archive on the Ansible host (required)
#   -e restore_host=HOST            The control plane node to restore first (the first in the inventory)
#   -e confirm=TEXT                 Confirmation text, printed by a run without this option
#   -e restore_min_revision=N       Resume above this etcd revision, even if the clock suggests a lower one
#   -e restore_ignore_keys=KEY,KEY  Restore even though these encryption keys are lost
# It also accepts the options of site. If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from restore_cluster.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: restore_cluster
    # Without kube_version, the cluster gets the version of the backup.
    version_snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"

- name: Plan | Check the backup
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Load the control plane settings
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: inputs
        rolespec_validate: false

    - name: Plan | Read the host's clock and etcd data
      quorum.kubeadm.etcd_restore:
        state: examined
        log: beginning
      register: __recover_data

    - name: Plan | Check the snapshot, the PKI archive and the confirmation
      quorum.kubeadm.step:
        name: restore_cluster_plan
        args:
          snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
          pki_archive: "{{ lookup('quorum.kubeadm.option', 'pki_archive') }}"
          first: &first "{{ lookup('quorum.kubeadm.option', 'restore_host', default=__cluster.control_planes[0]) }}"
          kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
          etcd_version: "{{ kube_etcd_version }}"
          hosts: "{{ __cluster.etcd_hosts }}"
          control_planes: "{{ __cluster.control_planes }}"
          addresses: "{{ __cluster.addresses }}"
          acknowledge: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') | string }}"
          ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
          encryption_at_rest: "{{ kube_control_plane_encryption_at_rest }}"
          custom_encryption: "{{ 'encryption-provider-config' in kube_control_plane_api_server_args | quorum.kubeadm.as_dict }}"
      register: __restore
      run_once: true

    - name: Plan | Note that the first control plane node already runs on the snapshot
      ansible.builtin.group_by:
        key: kube_restore_resumed
      when: __restore.plan.resumes
      changed_when: false # changes only the in-memory inventory

# In a resumed run, the plan of site would refuse what the snapshot has brought back.
- name: Reconcile | Make the cluster's objects match the hosts
  hosts: "{{ ['kube_control_plane', 'kube_node'] | select('in', groups) | list if 'kube_restore_resumed' in groups else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Reconcile | Update the objects
      ansible.builtin.include_tasks: tasks/restore/match_hosts.yml

# The plan of site refuses machines that are not fresh, or that trust another CA, before any key is copied to them.
- name: Check and prepare the machines
  ansible.builtin.import_playbook: phases/site_prepare.yml
  vars:
    __imported: true
    __first: *first
    site_restores: &restores "{{ '' if 'kube_restore_resumed' in groups else __first }}"
    kube_preflight_restore_ca: "{{ hostvars[__first].__restore.plan.ca_pem }}"
    __kube_preflight_restore_version: "{{ hostvars[__first].__restore.plan.kube_version }}"
    # --check stops once the plan has grouped the hosts: later steps need files that only a real run copies.
    site_prepared: "{{ ansible_check_mode and 'kube_site_init' in groups }}"

# The plan of site has a host to initialize only while the restore is still to be done.
- name: Plan | Group the hosts that restore the backup
  hosts: "{{ [] if ansible_check_mode else groups['kube_site_init'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Plan | Group the first control plane node
      ansible.builtin.group_by:
        key: kube_restore_copy
      changed_when: false # changes only the in-memory inventory

    - name: Plan | Group the external etcd machines
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_restore_copy, kube_restore_etcd]
      loop: "{{ __cluster.etcd_machines }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

# The restored control planes have no rotation to continue, and its records would refuse site.
- name: Restore | End the CA rotation that the lost cluster was in
  hosts: >-
    {{ [] if ansible_check_mode else ['kube_control_plane', 'kube_lb', 'kube_node', 'etcd', 'kube_monitor'] | select('in', groups) | list }}
  gather_facts: false
  vars:
    __first: *first
  tasks:
    - name: Restore | Delete the record of the rotation
      ansible.builtin.file:
        path: /etc/kubernetes/ca-rotation.json
        state: absent
      when: hostvars[__first].__restore.plan.ends_rotation
      ignore_unreachable: true

- name: Restore | Copy the backup to the first control plane node and the etcd machines
  hosts: "{{ groups['kube_restore_copy'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restore | Lock the host, because there is no API yet
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: Restore | Record the restore
      quorum.kubeadm.reconcile_step:
        state: recorded
        playbook: restore_cluster
        playbook_options:
          snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
          pki_archive: "{{ lookup('quorum.kubeadm.option', 'pki_archive') }}"
          restore_host: "{{ lookup('quorum.kubeadm.option', 'restore_host') }}"
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          restore_min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') }}"
          restore_ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
      when: inventory_hostname in groups['kube_site_init']

    - name: Restore | Create a directory that only root can read
      ansible.builtin.file:
        path: /var/lib/quorum-kubeadm/restore
        state: directory
        mode: "0700"

    - name: Restore | Copy the snapshot
      ansible.builtin.copy:
        # The module would look for a relative path next to this playbook.
        src: "{{ lookup('quorum.kubeadm.option', 'snapshot') | expanduser | realpath }}"
        dest: &snapshot /var/lib/quorum-kubeadm/restore/snapshot.db
        mode: "0600"
      diff: false
      when: inventory_hostname in __restore.plan.members

    # etcd machines never get the cluster's keys.
    - name: Restore | Restore the PKI
      when: inventory_hostname in groups['kube_site_init']
      block:
        - name: Restore | Copy the PKI archive
          ansible.builtin.copy:
            src: "{{ lookup('quorum.kubeadm.option', 'pki_archive') | expanduser | realpath }}"
            dest: &archive /var/lib/quorum-kubeadm/restore/pki
            mode: "0600"
          diff: false

        - name: Restore | Restore the cluster's CAs and encryption keys
          quorum.kubeadm.pki_restore:
            archive: *archive
            etcd_ca: "{{ not __cluster.external_etcd }}"
            retired_keys: "{{ __restore.plan.retired_keys }}"
            extended_cas: "{{ __restore.plan.extended_cas }}"
            paths: "{{ etcd_backup_pki_paths | default([]) | quorum.kubeadm.as_list }}"
      always:
        - name: Restore | Delete the copy of the PKI archive
          ansible.builtin.file:
            path: *archive
            state: absent

# All clients of the old etcd cluster are gone, so the new cluster gets a new CA unless etcd_ca_cert is set.
- name: External etcd | Restore the snapshot on all members
  hosts: "{{ groups['kube_restore_etcd'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_ca_host: "{{ __site.etcd.ca_host }}"
    etcd_initial_members: "{{ __restore.plan.members }}"
    etcd_restore_token: "{{ __restore.plan.token }}"
    etcd_restore_snapshot: *snapshot
    etcd_restore_sha256: "{{ __restore.plan.sha256 }}"
  tasks:
    - name: External etcd | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: ca
        rolespec_validate: false
      when: inventory_hostname == etcd_ca_host

    - name: External etcd | Create the certificates
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: pki
        rolespec_validate: false

    - name: External etcd | Restore the snapshot
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: restore_prepare
        rolespec_validate: false
      when: inventory_hostname in __restore.plan.prepare

    - name: External etcd | Start the member on the restored data
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: restore_activate
        rolespec_validate: false

    - name: External etcd | Delete the copy of the snapshot
      ansible.builtin.file:
        path: /var/lib/quorum-kubeadm/restore
        state: absent

    - name: External etcd | Wait until all members are healthy and have the same data
      quorum.kubeadm.etcd_info:
      register: __recover_etcd
      until: >-
        __recover_etcd is success and __recover_etcd.etcd.voters == __restore.plan.members | length
        and __recover_etcd.etcd.healthy_voters == __recover_etcd.etcd.voters
      retries: "{{ 90 * kube_timeout_factor | default(1) | int }}"
      delay: 1

    - name: External etcd | Clear the alarms that the snapshot contains
      ansible.builtin.import_tasks: tasks/restore/free_etcd_space.yml
      run_once: true

- name: Restore the cluster
  ansible.builtin.import_playbook: site.yml
  when: not ansible_check_mode
  vars:
    __imported: true
    site_prepared: true
    __first: *first
    site_restores: *restores
    site_restore_snapshot: *snapshot
    etcd_recover_token: "{{ __restore.plan.token }}"

# Deprecated names that still work. `make docs` generates this comment too.
#   -e restore_acknowledge=TEXT  Old name of confirm

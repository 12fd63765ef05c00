---
# All control planes are lost: makes blank machines the control planes again, with the cluster's own CAs and a snapshot of
# etcd. Workers are not reset, only their kubelets restart. Where etcd's machines still have their data, use restore_etcd.
# Changes: blank control planes, then all that site changes.
#   -e snapshot=PATH                  the snapshot, on the controller (required)
#   -e pki_archive=PATH               the archive of the PKI, on the controller, decrypted (required)
#   -e restore_host=HOST              where the cluster begins (the first control plane of the inventory)
#   -e restore_acknowledge=TEXT       the confirmation, as lost-cp1,cp2,cp3 with all control planes; printed without it
# A run that was killed is continued by the same command; when the API answers again, by site.

- name: Lost | Copy the PKI and the snapshot to the first control plane
  hosts: >-
    {{ ([restore_host] if restore_host is defined else (groups['kube_control_plane'] | default([]))[:1])
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  any_errors_fatal: true
  vars:
    # Without kube_version, the cluster gets the version of the backup.
    version_snapshot: "{{ snapshot | default('') }}"
  tasks:
    - name: Lost | Take the run lock
      ansible.builtin.import_tasks: tasks/take_run_lock.yml

    - name: Lost | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Lost | Check the confirmation
      ansible.builtin.assert:
        that: restore_acknowledge | default('') == __confirmation
        fail_msg: >-
          This replaces the control planes {{ __cluster.control_planes | join(', ') }}, and everything written after the
          snapshot is lost. Nothing was changed. Next: To do it, add -e restore_acknowledge={{ __confirmation }}
        quiet: true
      vars:
        __confirmation: "lost-{{ __cluster.control_planes | sort | join(',') }}"

    - name: Lost | Lock the host, since there is no API
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: Lost | Create a directory that only root can read
      ansible.builtin.file:
        path: /var/lib/quorum-kubeadm/restore
        state: directory
        mode: "0700"

    - name: Lost | Copy the files
      ansible.builtin.copy:
        src: "{{ __file.src }}"
        dest: "{{ __file.dest }}"
        mode: "0600"
      diff: false
      loop:
        - {src: "{{ pki_archive }}", dest: /var/lib/quorum-kubeadm/restore/pki}
        - {src: "{{ snapshot }}", dest: /var/lib/quorum-kubeadm/restore/snapshot.db}
      loop_control:
        loop_var: __file
        label: "{{ __file.dest }}"

    - name: Lost | Restore the cluster's CAs
      quorum.kubeadm.pki_restore:
        archive: /var/lib/quorum-kubeadm/restore/pki

- name: Lost | Restore the cluster
  ansible.builtin.import_playbook: site.yml
  vars:
    site_restores: "{{ restore_host | default((groups['kube_control_plane'] | default(['']))[0]) }}"
    site_restore_snapshot: /var/lib/quorum-kubeadm/restore/snapshot.db

- name: Kubelets | Restart them, so that they read the restored state
  hosts: kube_node:!kube_control_plane
  gather_facts: false
  tasks:
    - name: Kubelets | Restart the kubelet
      ansible.builtin.systemd_service:
        name: kubelet.service
        state: restarted
      ignore_unreachable: true

- name: Lost | Delete the copies
  hosts: "{{ restore_host | default((groups['kube_control_plane'] | default([]))[:1]) }}"
  gather_facts: false
  tasks:
    - name: Lost | Delete the directory
      ansible.builtin.file:
        path: /var/lib/quorum-kubeadm/restore
        state: absent

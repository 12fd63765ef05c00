---
# A snapshot contains all Secrets, so the controller keeps it in a private directory and deletes it afterwards. The path is
# always the same, so that the next run cleans up after an interrupted one. A snapshot that the user has put on the
# controller is read where it is, and kept.
- name: restore | copy_snapshot | Copy the snapshot
  vars:
    __restore_cluster_address: "{{ kube_vip | default(__cluster.control_plane_addresses.values() | min, true) }}"
    __restore_transit: "{{ '~/.ansible/quorum-kubeadm' | expanduser }}/{{ __restore_cluster_address }}-snapshot"
  block:
    - name: restore | copy_snapshot | Create a private directory on the Ansible host
      ansible.builtin.file:
        path: "{{ __restore_transit }}"
        state: directory
        mode: "0700"
      changed_when: false
      delegate_to: localhost
      # This is a variable because ansible_become in the inventory overrides the keyword.
      vars: {ansible_become: false}
      run_once: true
      when: not __restore.plan.on_controller

    - name: restore | copy_snapshot | Fetch the snapshot to the Ansible host
      quorum.kubeadm.snapshot_fetch:
        src: "{{ __restore.plan.path }}"
        dest: "{{ __restore_transit }}/snapshot.db"
        compress: "{{ hostvars[__restore.plan.source].__recover_data.snapshot.compressible | default(true) }}"
      delegate_to: "{{ __restore.plan.source }}"
      run_once: true
      when: not __restore.plan.on_controller

    - name: restore | copy_snapshot | Create the directory on the host
      ansible.builtin.file:
        path: "{{ __restore.plan.copy_path | dirname }}"
        state: directory
        mode: "0700"

    - name: restore | copy_snapshot | Copy the snapshot to the host
      quorum.kubeadm.step:
        name: snapshot_send
        args:
          src: "{{ __restore.plan.path if __restore.plan.on_controller else __restore_transit ~ '/snapshot.db' }}"
          dest: "{{ __restore.plan.copy_path }}"
  always:
    - name: restore | copy_snapshot | Delete the snapshot from the Ansible host
      ansible.builtin.file:
        path: "{{ __restore_transit }}"
        state: absent
      changed_when: false
      delegate_to: localhost
      vars: {ansible_become: false}
      run_once: true

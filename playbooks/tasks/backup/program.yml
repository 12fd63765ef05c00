---
- name: backup | program | Install the backup script and its configuration
  ansible.builtin.import_role:
    name: quorum.kubeadm.etcd_backup
    rolespec_validate: false
  vars:
    etcd_backup_os_family: "{{ __kube_preflight_node.node.os.family }}"
    etcd_backup_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"
    etcd_backup_snapshot: "{{ __cluster.backups[inventory_hostname].snapshot }}"
    etcd_backup_endpoints: "{{ __cluster.backups[inventory_hostname].endpoints }}"
    etcd_backup_cert: "{{ __cluster.backups[inventory_hostname].cert }}"
    etcd_backup_key: "{{ __cluster.backups[inventory_hostname].key }}"
    etcd_backup_peer_hosts: "{{ __cluster.backups[inventory_hostname].peer_hosts }}"

# Earlier releases copied these archives to the external etcd machines.
- name: backup | program | Delete the PKI archives of control plane nodes from etcd machines
  quorum.kubeadm.etcd_backup:
    state: purged
    archives: >-
      {{ __cluster.control_planes | map('extract', hostvars)
         | map(attribute='__etcd_backup_registered.archives', default=[]) | flatten }}
  when: __etcd_backup_registered.misplaced | default([]) | length > 0

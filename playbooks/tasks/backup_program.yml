---
# Hosts with a member take snapshots. With an external etcd, control planes back up only their PKI.
- name: backup_program | Install the program and its configuration
  ansible.builtin.import_role:
    name: quorum.kubeadm.etcd_backup
    rolespec_validate: false
  vars:
    __client: "{{ 'etcd/healthcheck-client' if inventory_hostname in __cluster.etcd_hosts else 'apiserver-etcd-client' }}"
    etcd_backup_os_family: "{{ __node_info.os.family }}"
    etcd_backup_installed_packages: "{{ __installed_packages }}"
    etcd_backup_snapshot: "{{ inventory_hostname in __cluster.etcd_hosts }}"
    etcd_backup_endpoints: "{{ ['https://127.0.0.1:2379'] if inventory_hostname in __cluster.etcd_hosts else __cluster.etcd_urls }}"
    etcd_backup_cert: /etc/kubernetes/pki/{{ __client }}.crt
    etcd_backup_key: /etc/kubernetes/pki/{{ __client }}.key
    # A backup only goes to hosts that have its keys already.
    etcd_backup_peer_hosts: >-
      {{ __cluster.control_planes if inventory_hostname in __cluster.control_planes else __cluster.etcd_hosts }}

# Earlier versions copied them to the machines of an external etcd.
- name: backup_program | Delete the PKI archives of control planes from etcd machines
  quorum.kubeadm.etcd_backup:
    state: purged
    archives: >-
      {{ __cluster.control_planes | map('extract', hostvars) | selectattr('__etcd_backup_registered.archives', 'defined')
         | map(attribute='__etcd_backup_registered.archives') | flatten | unique }}
  when: __etcd_backup_registered.misplaced | default([]) | length > 0

---
- name: site | prepare_etcd | Install the binaries
  ansible.builtin.import_tasks: ../software/install_binaries.yml

- name: site | prepare_etcd | Configure etcd
  ansible.builtin.import_role:
    name: quorum.kubeadm.etcd
    rolespec_validate: false

# Only for members: a new host gets its certificates after the CA exists.
- name: site | prepare_etcd | Renew certificates that lack a name
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: pki
    rolespec_validate: false
  when: etcd_started | bool

---
# Upgrades one external etcd member that is out of service.
- name: upgrade_etcd | member | Install the new binaries
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: [etcd]
    only: [etcd, etcdctl, etcdutl, kubeadm]

- name: upgrade_etcd | member | Restart the member
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: restart
    rolespec_validate: false
  vars:
    etcd_member_urls: "{{ __cluster.etcd_urls }}"
    etcd_allow_downtime: "{{ __service.allow_downtime }}"

---
# A bundle has one version of etcd, which may not be the chosen one.
- name: software | check_etcd | Check that the bundle has the chosen etcd
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ kube_bundle_roles }}"
    only: []
    versions: {etcd: "{{ kube_etcd_version }}"}
  check_mode: true
  when: kube_etcd_version is truthy

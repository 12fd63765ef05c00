---
# A bundle has one version of etcd, which may be neither the chosen nor the pinned one.
#   software_etcd  the version that this run installs, or "" if it installs none or a custom image
- name: software | check_etcd | Check that the bundle has this version of etcd
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ kube_bundle_roles }}"
    only: []
    versions: {etcd: "{{ kube_etcd_version or software_etcd }}"}
  check_mode: true
  when: kube_etcd_version is truthy or (kube_source == 'bundle' and software_etcd is truthy)

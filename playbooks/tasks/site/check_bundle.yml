---
# A node that joins from a bundle may have no registry, so its pods would wait for a missing image forever.
- name: site | check_bundle | Check that the bundle has the cluster's flannel and etcd
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ kube_bundle_roles }}"
    only: []
    images: "{{ __kube_preflight_plan.plan.versions.images }}"
    images_run: "{{ not __kube_preflight_plan.plan.versions.is_new }}"
  check_mode: true
  when: kube_source == 'bundle' and inventory_hostname in __kube_preflight_plan.plan.joined | default([])

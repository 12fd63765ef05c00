---
- name: Bundle | Install the release's binaries
  quorum.kubeadm.bundle_files:
    receipt: {name: kube_bundle_files, known: "{{ kube_receipts }}"}
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ kube_bundle_roles }}"
    versions: "{{ __kube_chosen_versions }}"
  register: __kube_bundle_files

---
- name: copy_bundle | Copy the bundle to the host
  quorum.kubeadm.bundle_receive:
    receipt: {name: kube_bundle_receive, known: "{{ kube_receipts }}"}
    bundle: "{{ kube_bundle_file }}"
    key: "{{ kube_bundle_key }}"
    dest: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    arch: "{{ kube_bundle_arch }}"
    roles: "{{ kube_bundle_roles }}"
    urls: "{{ kube_bundle_urls }}"
  register: __kube_bundle_receive

---
- name: install_programs | Install from the bundle or the downloaded release
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ kube_bundle_roles }}"
    only: "{{ __kube_bundle_plain_programs }}"
  when: __kube_bundle_plain_programs is truthy

- name: install_programs | Stop here unless there are packages
  ansible.builtin.meta: end_role
  when: __kube_bundle_packaged_programs is falsy

- name: install_programs | Install the packages
  quorum.kubeadm.release_packages:
    manager: "{{ __kube_bundle_os.kube_bundle_package_manager }}"
    url: "{{ __kube_bundle_repository.url }}"
    key: "{{ kube_source_key }}"
    key_urls: "{{ __kube_bundle_repository.key_urls }}"
    fingerprint: "{{ kube_source_key_fingerprint }}"
    packages: "{{ __kube_bundle_packaged_programs }}"
    version: "{{ kube_version | quorum.kubeadm.as_version }}"
    ca_pem: "{{ kube_source_ca }}"
    logins: "{{ kube_source_logins | quorum.kubeadm.release_logins }}"
    proxy: "{{ __kube_bundle_proxy }}"

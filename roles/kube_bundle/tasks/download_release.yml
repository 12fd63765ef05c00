---
- name: download_release | Download the release's files
  quorum.kubeadm.release_files:
    receipt: {name: kube_bundle_release_files, known: "{{ kube_receipts }}"}
    dest: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    arch: "{{ kube_bundle_arch }}"
    files: "{{ __kube_bundle_downloads }}"
    ca_pem: "{{ kube_source_ca }}"
    logins: "{{ kube_source_logins | quorum.kubeadm.release_logins }}"
    proxy: "{{ __kube_bundle_proxy }}"
  register: __kube_bundle_release_files

- name: download_release | Download the packages
  quorum.kubeadm.release_packages:
    receipt: {name: kube_bundle_packages_downloaded, known: "{{ kube_receipts }}"}
    manager: "{{ __kube_bundle_os.kube_bundle_package_manager }}"
    url: "{{ __kube_bundle_repository.url }}"
    key: "{{ kube_source_key }}"
    key_urls: "{{ __kube_bundle_repository.key_urls }}"
    fingerprint: "{{ kube_source_key_fingerprint }}"
    version: "{{ kube_version | quorum.kubeadm.as_version }}"
    ca_pem: "{{ kube_source_ca }}"
    logins: "{{ kube_source_logins | quorum.kubeadm.release_logins }}"
    proxy: "{{ __kube_bundle_proxy }}"
    state: downloaded
  register: __kube_bundle_packages_downloaded
  when: __kube_bundle_takes_packages

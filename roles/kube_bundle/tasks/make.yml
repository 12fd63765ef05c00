---
- name: make | Create the bundle
  quorum.kubeadm.step:
    name: bundle_make
    args:
      kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
      arch: "{{ kube_bundle_arch }}"
      dest: "{{ kube_bundle_dest }}"
      list: "{{ kube_bundle_list }}"
      base: "{{ kube_source_files }}"
      checksums: "{{ kube_source_checksums }}"
      image_repository: "{{ kube_image_repository }}"
      chosen: "{{ __kube_chosen_versions }}"
      cni: "{{ kube_cni }}"
      addons: "{{ kube_addons }}"
      skopeo_options: "{{ kube_bundle_skopeo_options | quorum.kubeadm.as_list }}"
      ca_pem: "{{ kube_source_ca }}"
      logins: "{{ kube_source_logins | quorum.kubeadm.release_logins }}"
      proxy: "{{ __kube_bundle_proxy }}"
      signing_key_file: "{{ kube_bundle_signing_key_file }}"
  register: __kube_bundle_made

---
__kube_bundle_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ kube_bundle_os_family ~ '.yml') | from_yaml }}"
__kube_bundle_repository: >-
  {{ kube_version | quorum.kubeadm.as_version
     | quorum.kubeadm.release_repository(__kube_bundle_os.kube_bundle_repository_kind, kube_source_repository) }}
# The plays of site pass the versions that a running cluster keeps.
__kube_bundle_versions: "{{ __kube_chosen_versions | combine(__kube_bundle_kept | default({})) }}"
__kube_bundle_downloads: >-
  {{ kube_version | quorum.kubeadm.as_version
     | quorum.kubeadm.release_downloads(kube_bundle_arch, kube_bundle_roles | quorum.kubeadm.as_list,
                                                     packaged=kube_source_packages | bool, base=kube_source_files,
                                                     checksums=kube_source_checksums | quorum.kubeadm.as_dict,
                                                     family=kube_bundle_os_family, chosen=__kube_bundle_versions) }}
__kube_bundle_proxy: >-
  {{ (kube_source_proxy | quorum.kubeadm.source_proxy({
        'urls': [kube_source_files, kube_source_repository],
        'own': kube_source_no_proxy | quorum.kubeadm.as_list})).option }}
# Hosts with only external etcd get kubeadm and etcd as files, and no packages.
__kube_bundle_takes_packages: >-
  {{ kube_source_packages | bool and kube_bundle_roles | quorum.kubeadm.as_list | intersect(['control_plane', 'worker']) | length > 0 }}
__kube_bundle_packaged_programs: >-
  {{ kube_bundle_programs | quorum.kubeadm.as_list | select('in', ['kubeadm', 'kubelet', 'kubectl'])
     if kube_source != 'bundle' and kube_source_packages | bool else [] }}
__kube_bundle_plain_programs: "{{ kube_bundle_programs | quorum.kubeadm.as_list | reject('in', __kube_bundle_packaged_programs) }}"
__kube_bundle_share_unit: quorum-kubeadm-bundle.service

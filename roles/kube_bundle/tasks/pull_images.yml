---
- name: pull_images | Pull the release's images and pin them
  quorum.kubeadm.release_images:
    receipt: {name: kube_bundle_pulls, known: "{{ kube_receipts }}"}
    refs: >-
      {{ kube_version | quorum.kubeadm.as_version
         | quorum.kubeadm.release_images(kube_bundle_roles | quorum.kubeadm.as_list, kube_image_repository, kube_cni,
                                                      kube_addons | quorum.kubeadm.as_list, chosen=__kube_bundle_versions) }}
    # A private repository may lack the image of verify's probe pods, and the tags that a running node does not use.
    optional: >-
      {{ __kube_bundle_core if __kube_bundle_has_joined | default(false) else __kube_bundle_core | select('search', '/agnhost:') | list }}
  vars:
    __kube_bundle_core: >-
      {{ kube_version | quorum.kubeadm.as_version
         | quorum.kubeadm.release_images(kube_bundle_roles | quorum.kubeadm.as_list, kube_image_repository, 'none',
                                         chosen=__kube_bundle_versions) }}
  register: __kube_bundle_pulls

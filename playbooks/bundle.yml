---
# Creates one file with all the software that air-gapped hosts need. Run it on a machine that has skopeo and can reach the
# upstream servers.
# Changes: Nothing on any host.
#   --check                               List the contents with sizes and checksums, without downloading anything
#   -e kube_version=VERSION               Kubernetes version to bundle (the collection's default)
#   -e kube_bundle_arch=ARCH              CPU architecture of the hosts: amd64 or arm64 (required)
#   -e kube_bundle_dest=FILE              The file to write (kubernetes-VERSION-ARCH.tar)
#   -e kube_cni=NAME                      The pod network whose images are included (flannel)
#   -e kube_addons=NAMES                  Add-ons whose images, manifests and charts are included
#   -e kube_containerd_version=VERSION    Version of containerd to bundle (the one pinned for kube_version)
#   -e kube_runc_version=VERSION          Version of runc to bundle (the one pinned for kube_version)
#   -e kube_etcd_version=VERSION          Version of etcd to bundle (the one pinned for kube_version)
#   -e kube_flannel_version=VERSION       Version of flannel to bundle (the one pinned for kube_version)
#   -e kube_bundle_list=true              Same as --check
#   -e kube_bundle_signing_key_file=FILE  Ed25519 private key (PEM) to sign the bundle with
#   -e kube_bundle_skopeo_options=LIST    Extra skopeo options, such as --authfile=/path
# `make docs` generates this comment from bundle.meta.yml.

- name: Bundle | Create the bundle
  hosts: "{{ ['localhost'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Bundle | Validate the options
      quorum.kubeadm.step:
        name: playbook_options
        args:
          playbook: bundle

    - name: Bundle | Create it with the defaults of the shared inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_bundle
        tasks_from: make

# Deprecated names that still work. `make docs` generates this comment too.
#   -e kube_bundle_containerd_version=VERSION  Old name of kube_containerd_version (the one pinned for kube_version)

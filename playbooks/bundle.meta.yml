---
short_description: Create a bundle for air-gapped hosts
description: >-
  Creates one file with all the software that air-gapped hosts need. Run it on a machine that has skopeo and can reach
  the upstream servers.
argument_specs:
  bundle:
    short_description: Options of the bundle playbook
    topic: Air-gapped installs
    position: 1
    guide: sources.md#air-gapped-bundle
    changes: Nothing on any host.
    check_mode: List the contents with sizes and checksums, without downloading anything.
    one_stage: writes one file on the Ansible host
    without_run_lock: changes no cluster
    examples: ansible-playbook quorum.kubeadm.bundle -e kube_bundle_arch=amd64
    options:
      kube_version:
        description: Kubernetes version to bundle.
        type: str
        default_text: the collection's default
        metavar: VERSION
      kube_bundle_arch:
        description: >-
          CPU architecture of the hosts: V(amd64) or V(arm64).
        type: str
        required: true
        choices: [amd64, arm64]
        metavar: ARCH
      kube_bundle_dest:
        description: The file to write.
        type: str
        default_text: C(kubernetes-VERSION-ARCH.tar)
        metavar: FILE
      kube_cni:
        description: The pod network whose images are included.
        type: str
        default: flannel
        choices: [flannel, cilium, calico, manifest, none]
        metavar: NAME
      kube_addons:
        description: Add-ons whose images, manifests and charts are included.
        type: list
        elements: raw
        metavar: NAMES
      kube_containerd_version:
        description: Version of containerd to bundle.
        type: str
        default_text: the one pinned for C(kube_version)
        metavar: VERSION
        aliases: [kube_bundle_containerd_version]
      kube_runc_version:
        description: Version of runc to bundle.
        type: str
        default_text: the one pinned for C(kube_version)
        metavar: VERSION
      kube_etcd_version:
        description: Version of etcd to bundle.
        type: str
        default_text: the one pinned for C(kube_version)
        metavar: VERSION
      kube_flannel_version:
        description: Version of flannel to bundle.
        type: str
        default_text: the one pinned for C(kube_version)
        metavar: VERSION
      kube_bundle_list:
        description: Same as C(--check).
        type: bool
        default: false
      kube_bundle_signing_key_file:
        description: Ed25519 private key (PEM) to sign the bundle with.
        type: str
        metavar: FILE
      kube_bundle_skopeo_options:
        description: Extra skopeo options, such as V(--authfile=/path).
        type: list
        elements: str
        metavar: LIST

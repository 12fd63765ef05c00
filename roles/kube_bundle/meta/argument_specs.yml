---
argument_specs:
  main:
    short_description: Install the release's binaries
    description: Installs the files for the host's roles from the bundle's manifest, after verifying all checksums.
    options: &options
      kube_bundle_roles: &roles
        description: The host's roles, which decide what it needs. A host with only V(etcd) gets no packages or images.
        type: list
        elements: str
        default: [worker]
        choices: [control_plane, worker, etcd]
      kube_cni:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [flannel, cilium, calico, manifest, none]
      kube_addons:
        description: Shared variable. See the C(kube_inputs) role.
        type: list
        elements: raw
  images:
    short_description: Import the release's images
    description: Imports missing images from the bundle and pins them, so that the kubelet's garbage collection does not delete them.
    options: *options
  download_release:
    short_description: Download the release's files and packages
    description:
      - For C(kube_source) V(public) and V(mirror). Downloads the files to C(kube_bundle_dir) as a bundle, and the packages
        to the package manager's cache. Installs nothing and changes no service, so download errors surface early.
    options: &published
      kube_bundle_roles: *roles
      kube_bundle_arch: &arch
        description: Architecture of the hosts.
        type: str
        required: true
        choices: [amd64, arm64]
      kube_bundle_os_family: &os_family
        description: Operating system family of the host.
        type: str
        required: true
        choices: [Debian, RedHat]
      kube_source:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [public, mirror, bundle]
      kube_source_packages:
        description: Shared variable. See the C(kube_inputs) role.
        type: bool
      kube_source_checksums:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
      kube_source_logins:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
        no_log: true
      kube_source_no_proxy:
        description: Shared variable. See the C(kube_inputs) role.
        type: list
        elements: str
  packages:
    short_description: Install the Kubernetes packages
    description: For C(kube_source) V(public) and V(mirror). Installs the packages that C(download_release) downloaded.
    options: *published
  pull_images:
    short_description: Pull the release's images
    description: For C(kube_source) V(public) and V(mirror). Pulls missing images through C(containerd_registry_mirrors) and pins them.
    options: *options
  copy_bundle:
    short_description: Copy a bundle to a host
    description:
      - For C(kube_source) V(bundle) with O(kube_bundle_file). Copies the missing parts for the host's roles to
        C(kube_bundle_dir) and verifies them. Installs nothing and changes no service.
    options:
      kube_bundle_roles: *roles
      kube_bundle_arch: *arch
      kube_bundle_file:
        description: Path of the bundle on the Ansible host. If empty, the bundle must already be in C(kube_bundle_dir) on every host.
        type: str
        default: ""
      kube_bundle_key:
        description: Ed25519 public key (PEM) to verify the bundle's signature with. If empty, the signature is not verified.
        type: str
        default: ""
      kube_bundle_share:
        description: >-
          Whether the Ansible host copies the bundle to only one machine, and the other machines download it from there.
          This helps when many machines have a slow connection to the Ansible host.
        type: bool
        default: false
      kube_bundle_urls:
        description: URLs of other hosts that serve the bundle. Missing parts are downloaded from them. Set by the playbooks.
        type: list
        elements: str
        default: []
  share:
    short_description: (Internal) Serve the bundle to other hosts
    description: Serves C(kube_bundle_dir) over HTTP during the run. The other hosts verify their downloads with the manifest from the Ansible host.
    options:
      kube_bundle_share_port:
        description: Port on C(kube_node_ip) from which a host serves the shared bundle over HTTP.
        type: int
        default: 8406
      kube_bundle_share_seconds:
        description: Seconds after which the bundle's HTTP server exits, in case the run does not stop it.
        type: int
        default: 1800
  unshare:
    short_description: (Internal) Stop serving the bundle
    description: Stops the HTTP server that C(share) started.
    options: {}
  make:
    short_description: (Internal) Create a bundle on the Ansible host
    description: Used by the C(bundle) playbook, on a machine that can reach the upstream servers or a mirror.
    options:
      kube_bundle_arch: *arch
      kube_bundle_dest:
        description: Path of the bundle to create.
        type: str
        default: kubernetes-{{ kube_version | quorum.kubeadm.as_version }}-{{ kube_bundle_arch }}.tar
      kube_bundle_list:
        description: Only list the bundle's contents, with sizes and checksums.
        type: bool
        default: false
      kube_bundle_skopeo_options:
        description: Additional options for C(skopeo), such as V(--authfile=/path).
        type: list
        elements: str
        default: []
      kube_bundle_signing_key_file:
        description: Path of the Ed25519 private key (PEM) to sign the bundle with. If empty, the bundle is not signed.
        type: str
        default: ""
  install_programs:
    short_description: (Internal) Install selected binaries of the release
    description: Installs only O(kube_bundle_programs), from the bundle or as packages.
    options:
      kube_bundle_roles: *roles
      kube_bundle_os_family: *os_family
      kube_bundle_programs:
        description: Names of the binaries.
        type: list
        elements: str
        required: true
        choices: [kubeadm, kubelet, kubectl, etcdctl, etcdutl]

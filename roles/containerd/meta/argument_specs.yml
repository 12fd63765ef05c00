---
argument_specs:
  main:
    short_description: Configure and start containerd
    description: Sets up containerd 2.x with the systemd cgroup driver, a pinned sandbox image and registry mirrors.
    options:
      containerd_restarts:
        description:
          - Restart containerd if it is running with an outdated configuration. Disable this in plays that would restart many
            nodes at once.
        type: bool
        default: true
      containerd_sandbox_image:
        description: Pod sandbox (pause) image. It is pinned, so the kubelet never garbage-collects it.
        type: str
        default: "{{ kube_image_repository }}/pause:{{ kube_version | quorum.kubeadm.release_component('sandbox') }}"
      containerd_registry_mirrors:
        description:
          - Mirrors by registry (C(docker.io), C(registry.k8s.io), or C(_default) for all others). They are tried in order.
          - "For example C({registry.k8s.io: {endpoints: [{url: 'https://mirror.example.com', ca_file: /etc/ssl/mirror.pem}]}})."
          - An endpoint has C(url), and optionally C(ca) (certificates in PEM) or C(ca_file) (a path on the host),
            C(skip_verify), and C(override_path) if the URL includes the API's path, as for a Harbor proxy cache.
          - Logins are read from C(kube_source_logins), by the host of the endpoint or registry. To log in to a registry without a
            mirror, list it without endpoints. It can then have C(ca), C(ca_file) and C(skip_verify) itself.
          - If no endpoint has the image, containerd falls back to the registry itself, or to the URL in the registry's C(server) key.
          - When you remove a registry, its C(hosts.toml) is removed from the nodes. Files that you created are preserved.
        type: dict
        default: {}
      containerd_config:
        description:
          - Any settings of C(config.toml), in config version 3. They take precedence over the role's own.
          - "For example C({root: /data/containerd, plugins: {io.containerd.cri.v1.images: {max_concurrent_downloads: 6}}})."
          - Do not change C(root), C(state) or the snapshotter on a node that has joined, because containerd would lose its containers.
        type: dict
        default: {}
      containerd_runtimes:
        description:
          - Additional runtimes by name, each with containerd's runtime settings. Pods select one through a RuntimeClass that you create.
          - "For example C({nvidia: {options: {BinaryName: /usr/bin/nvidia-container-runtime}}, gvisor: {runtime_type: io.containerd.runsc.v1}})."
          - The binaries must already be installed. A runtime without C(runtime_type) is invoked like runc.
          - You can also add files to C(/etc/containerd/conf.d). They are preserved and take precedence over this variable.
        type: dict
        default: {}
      containerd_default_runtime:
        description: Runtime for pods without a RuntimeClass. C(runc), or a name in C(containerd_runtimes).
        type: str
        default: runc
      containerd_limit_nofile:
        description: Maximum number of open files for the service.
        type: int
        default: 1048576
      containerd_oom_score_adjust:
        description: OOM score adjustment of the service. The lower the value, the later the kernel kills it when memory runs out.
        type: int
        default: -999
      containerd_restrict_oom_score_adj:
        description:
          - Enable this if containerd is not allowed to lower OOM scores, as in some nested containers. Containers then inherit
            containerd's score.
        type: bool
        default: false
      kube_source:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [public, mirror, bundle]
      kube_source_logins:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
        no_log: true
      kube_source_no_proxy:
        description: Shared variable. See the C(kube_inputs) role.
        type: list
        elements: str
  compare:
    short_description: (Internal) Compare another tool's configuration with the role's
    description: Fails if the role would change a setting that C(adopt) has not announced. Leaves the node as it is.
    options: {}

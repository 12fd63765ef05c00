---
argument_specs:
  main:
    short_description: Configure and start containerd
    description: Sets up containerd 2.x with the systemd cgroup driver, a pinned sandbox image and registry mirrors.
    options:
      containerd_restarts:
        description: Whether containerd is restarted when it runs with an old configuration. Set to false in plays that would restart many nodes at once.
        type: bool
        default: true
      containerd_sandbox_image:
        description: Image for the pods' sandboxes. It is pinned, so that the kubelet never deletes it.
        type: str
        default: "{{ kube_image_repository }}/pause:{{ kube_version | quorum.kubeadm.release_component('sandbox') }}"
      containerd_registry_mirrors:
        description:
          - Mirrors by registry (C(docker.io), C(registry.k8s.io), or C(_default) for all others). They are tried in order.
          - "For example C({registry.k8s.io: {endpoints: [{url: 'https://mirror.example.com', ca_file: /etc/ssl/mirror.pem}]}})."
          - An endpoint has C(url), and optionally C(ca) (certificates in PEM) or C(ca_file) (a path on the host), and
            C(skip_verify). Logins are read from C(kube_source_logins), by the endpoint's host.
          - If no endpoint has the image, containerd falls back to the registry itself, or to the URL in the registry's C(server) key.
          - When you remove a registry, its C(hosts.toml) is removed from the nodes. Files that you wrote yourself stay.
        type: dict
        default: {}
      containerd_runtimes:
        description:
          - Further runtimes by name, each with the fields of containerd's configuration. Pods choose one by a RuntimeClass, which you create.
          - "For example C({nvidia: {options: {BinaryName: /usr/bin/nvidia-container-runtime}}, gvisor: {runtime_type: io.containerd.runsc.v1}})."
          - The programs have to be on the machines already. Without C(runtime_type) a runtime is called like runc.
          - Files in C(/etc/containerd/conf.d) do the same. They stay, and win over this variable.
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
        description: OOM score adjustment of the service. With a low value the kernel kills it late when memory runs out.
        type: int
        default: -999
      containerd_restrict_oom_score_adj:
        description: Set to true if containerd may not lower OOM scores, as in some nested containers. Containers then keep containerd's own score.
        type: bool
        default: false

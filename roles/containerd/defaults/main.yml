---
containerd_sandbox_image: "{{ kube_image_repository }}/pause:{{ kube_version | quorum.kubeadm.release_component('sandbox') }}"
containerd_registry_mirrors: {}
containerd_config: {}
containerd_runtimes: {}
containerd_default_runtime: runc
containerd_limit_nofile: 1048576
containerd_oom_score_adjust: -999
containerd_restrict_oom_score_adj: false
containerd_restarts: true

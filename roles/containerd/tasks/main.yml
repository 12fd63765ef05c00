---
- name: Containerd | Configure and start the runtime
  quorum.kubeadm.host_config:
    receipt: {name: containerd, known: "{{ kube_receipts }}"}
    directories: "{{ __containerd_directories + (containerd_registry_mirrors | quorum.kubeadm.mirror_directories) }}"
    files: >-
      {{ __containerd_files + [__containerd_mounts]
         + (containerd_registry_mirrors | quorum.kubeadm.mirror_files(kube_source_logins, [kube_source_files, kube_source_repository]))
         + __containerd_proxy.files }}
    absent: "{{ __containerd_proxy.absent }}"
    prune: [registry_mirrors]
    keep_runtimes: true
    units:
      - name: containerd.service
        enabled: true
        state: started
        reads:
          - /etc/containerd/config.toml
          - /etc/containerd/conf.d
          - /etc/systemd/system/containerd.service
          - /etc/default/quorum-kubeadm-proxy
  register: __containerd_config
  notify: Restart containerd

- name: Containerd | Restart the runtime now if its configuration is outdated
  ansible.builtin.meta: flush_handlers

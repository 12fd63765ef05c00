---
- name: Kubelet | Configure the service
  quorum.kubeadm.host_config:
    receipt: {name: kubelet, known: "{{ kube_receipts }}"}
    directories:
      - path: /etc/kubernetes
      - path: /etc/systemd/system/kubelet.service.d
      - path: /etc/kubernetes/manifests
        mode: "0700"
      - path: /etc/cni/net.d
      - path: /var/lib/kubelet
        mode: "0700"
    files:
      # The CIS benchmark (4.1.1) requires mode 0600 for the kubelet service file.
      - path: /etc/systemd/system/kubelet.service
        mode: "0600"
        content: "{{ lookup('ansible.builtin.template', 'kubelet.service.j2') }}"
      # This overrides the Kubernetes package's drop-in, because the unit above is complete.
      - path: /etc/systemd/system/kubelet.service.d/10-kubeadm.conf
        mode: "0600"
        content: "# Kept by quorum.kubeadm.\n"
      # This file is not in `reads` below, because systemd applies it without a restart.
      - path: /etc/systemd/system/kubelet.service.d/20-quorum-kubeadm-mounts.conf
        mode: "0600"
        content: |
          # Kept by quorum.kubeadm.
          [Unit]
          RequiresMountsFor=/etc/kubernetes /var/lib/kubelet /var/lib/containerd /var/lib/etcd /var/log/pods
      - path: "{{ __kubelet_os.kubelet_environment_file }}"
        content: "KUBELET_EXTRA_ARGS={{ __kubelet_flags | join(' ') }}\n"
    kubelet_labels: "{{ kube_node_labels | quorum.kubeadm.as_dict }}"
    kubelet_config: "{{ __kubelet_settings }}"
    units:
      # The unit is enabled but not started. The kubelet would crash until kubeadm writes its configuration and starts it.
      - name: kubelet.service
        enabled: true
        reads:
          - /etc/systemd/system/kubelet.service
          - /etc/systemd/system/kubelet.service.d/10-kubeadm.conf
          - /etc/systemd/system/kubelet.service.d/30-quorum-kubeadm-config.conf
          - /var/lib/kubelet/config.d
          - "{{ __kubelet_os.kubelet_environment_file }}"
          - /etc/default/quorum-kubeadm-proxy
  register: __kubelet_config
  notify: Restart kubelet

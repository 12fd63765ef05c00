---
- name: upgrade | Run kubeadm upgrade node
  quorum.kubeadm.kubeadm:
    action: upgrade_node
    config:
      - apiVersion: kubeadm.k8s.io/v1beta4
        kind: UpgradeConfiguration
        node:
          ignorePreflightErrors: "{{ kube_ignore_preflight_errors | quorum.kubeadm.as_list }}"
          imagePullPolicy: IfNotPresent
          # The node is already drained. The plan ran these checks before any change.
          skipPhases: [preflight]
    timeout: "{{ kube_worker_timeout }}"
  register: __kube_worker_upgrade

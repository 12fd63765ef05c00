---
# Without this file, `roles: [quorum.kubeadm.kube_control_plane]` would do nothing and exit 0.
- name: Role | Refuse to run outside the playbooks
  quorum.kubeadm.step:
    name: message
    args:
      what: >-
        The role quorum.kubeadm.kube_control_plane cannot be used alone. Nothing was changed.
        A control plane node needs its hosts, load balancers and etcd prepared in the right order
      next: ["To create or join control plane nodes, run ", {playbook: site}]

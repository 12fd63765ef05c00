---
# Without this file, `roles: [quorum.kubeadm.kube_worker]` would do nothing and exit 0.
- name: Role | Refuse to run outside the playbooks
  quorum.kubeadm.step:
    name: message
    args:
      what: >-
        The role quorum.kubeadm.kube_worker cannot be used alone. Nothing was changed.
        A worker needs a prepared host and a fresh bootstrap token
      next: ["To create or join workers, run ", {playbook: site}]

---
- name: encryption | read | Read whether the API server decrypts and encrypts
  quorum.kubeadm.encryption_enable:
    state: queried
  register: __encryption_seen
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports this with everything else

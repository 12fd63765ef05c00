---
- name: encryption | read_keys | Read the configured and the loaded keys
  quorum.kubeadm.encryption_key:
    state: queried
  register: __encryption_seen
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports this with everything else

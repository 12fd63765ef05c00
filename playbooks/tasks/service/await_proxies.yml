---
# Another control plane may have returned a moment ago. Asking each proxy would take a call to every worker.
- name: service | await_proxies | Let the local proxies notice the healthy API servers
  quorum.kubeadm.step:
    name: quiet_wait
    args:
      seconds: "{{ __service.proxy_seconds }}"
  run_once: true

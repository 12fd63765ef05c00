---
# Another control plane may have returned a moment ago. Asking each proxy would take a call to every worker.
- name: service | await_proxies | Let the local proxies notice the healthy API servers
  ansible.builtin.pause:
    seconds: "{{ __service.proxy_seconds }}"

---
# After a reload, HAProxy's old process serves its open connections for 60 s (`hard-stop-after`), without health checks.
# A unit that this run just started is not reloaded.
- name: Reload HAProxy
  quorum.kubeadm.stale_units:
    name: haproxy.service
    stale: "{{ __kube_lb_config.stale_units }}"
    state: reloaded

- name: Reload keepalived
  quorum.kubeadm.stale_units:
    name: keepalived.service
    stale: "{{ __kube_lb_config.stale_units }}"
    state: reloaded

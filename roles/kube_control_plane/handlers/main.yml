---
- name: Restart the eviction guard
  quorum.kubeadm.stale_units:
    name: quorum-kubeadm-eviction-guard.service
    stale: "{{ __kube_control_plane_eviction_guard.stale_units }}"
    state: restarted

---
- name: eviction_guard | Install or remove the guard, and install the boot service for stopped static pods
  quorum.kubeadm.host_config:
    receipt: {name: eviction_guard, known: "{{ kube_receipts }}"}
    directories:
      - path: /usr/local/lib/quorum-kubeadm
    files: "{{ (__kube_control_plane_guard_files if __kube_control_plane_guarded else []) + __kube_control_plane_recovery_files }}"
    absent: "{{ [] if __kube_control_plane_guarded else __kube_control_plane_guard_paths }}"
    units:
      - name: quorum-kubeadm-eviction-guard.service
        enabled: "{{ __kube_control_plane_guarded }}"
        state: "{{ 'started' if __kube_control_plane_guarded else 'stopped' }}"
        # A removed file would count as a change, and the handler would restart a unit that no longer exists.
        reads: "{{ __kube_control_plane_guard_paths if __kube_control_plane_guarded else [] }}"
      - name: quorum-kubeadm-static-pods.service
        enabled: true
  vars:
    __kube_control_plane_guarded: "{{ kube_control_plane_eviction_guard | bool and not kube_local_proxy | bool }}"
    __kube_control_plane_guard_unit: /etc/systemd/system/quorum-kubeadm-eviction-guard.service
    __kube_control_plane_guard_paths:
      - "{{ __kube_control_plane_guard_program }}"
      - "{{ __kube_control_plane_guard_unit }}"
    __kube_control_plane_guard_files:
      - path: "{{ __kube_control_plane_guard_program }}"
        mode: "0755"
        content_b64: "{{ lookup('quorum.kubeadm.host_program', 'kubeadm.eviction_guard_main') }}"
      - path: "{{ __kube_control_plane_guard_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'eviction-guard.service.j2') }}"
    __kube_control_plane_recovery_files:
      - path: "{{ __kube_control_plane_recovery_program }}"
        mode: "0755"
        content_b64: "{{ lookup('quorum.kubeadm.host_program', 'interrupted.static_pods') }}"
      - path: /etc/systemd/system/quorum-kubeadm-static-pods.service
        content: "{{ lookup('ansible.builtin.template', 'static-pods.service.j2') }}"
  register: __kube_control_plane_eviction_guard
  notify: Restart the eviction guard

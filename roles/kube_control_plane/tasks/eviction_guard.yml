---
- name: eviction_guard | Install the guard, and the boot service for stopped static pods
  quorum.kubeadm.host_config:
    receipt: {name: eviction_guard, known: "{{ kube_receipts }}"}
    directories:
      - path: /usr/local/lib/quorum-kubeadm
    files:
      - path: "{{ __kube_control_plane_guard_program }}"
        mode: "0755"
        content_b64: "{{ lookup('quorum.kubeadm.host_program', 'kubeadm.eviction_guard_main') }}"
      - path: /etc/systemd/system/quorum-kubeadm-eviction-guard.service
        content: "{{ lookup('ansible.builtin.template', 'eviction-guard.service.j2') }}"
      - path: "{{ __kube_control_plane_recovery_program }}"
        mode: "0755"
        content_b64: "{{ lookup('quorum.kubeadm.host_program', 'interrupted.static_pods') }}"
      - path: /etc/systemd/system/quorum-kubeadm-static-pods.service
        content: "{{ lookup('ansible.builtin.template', 'static-pods.service.j2') }}"
    units:
      - name: quorum-kubeadm-eviction-guard.service
        enabled: true
        state: started
        reads:
          - "{{ __kube_control_plane_guard_program }}"
          - /etc/systemd/system/quorum-kubeadm-eviction-guard.service
      - name: quorum-kubeadm-static-pods.service
        enabled: true
  register: __kube_control_plane_eviction_guard
  notify: Restart the eviction guard

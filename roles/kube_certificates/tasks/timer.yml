---
- name: timer | Install the renewal tool and its timer
  quorum.kubeadm.host_config:
    directories: "{{ __kube_certificates_directories }}"
    files: "{{ __kube_certificates_files }}"
    units:
      - name: quorum-kubeadm-certificates.timer
        enabled: "{{ kube_certificates_renewal_timer | bool }}"
        state: "{{ 'started' if kube_certificates_renewal_timer | bool else 'stopped' }}"
        reads: [/etc/systemd/system/quorum-kubeadm-certificates.timer]
      - name: quorum-kubeadm-certificates-resume.service
        enabled: "{{ kube_certificates_renewal_timer | bool }}"
  register: __kube_certificates_timer
  notify: Restart the renewal timer

---
- name: timer | Check that the timer and playbooks can share the cluster's lock
  ansible.builtin.assert:
    that: not (kube_certificates_renewal_timer | bool) or kube_api_via == 'localhost'
    fail_msg: >-
      kube_certificates_renewal_timer cannot be used, because the controller reaches the API only through
      {{ kube_api_via }}. The timer could not see that a playbook is changing the cluster. Next: set it to false, and schedule
      this command on the controller: ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY
    quiet: true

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

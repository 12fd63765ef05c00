---
- name: defrag_timer | Install the defragmentation tool and its timer
  quorum.kubeadm.host_config:
    directories:
      - path: /usr/local/lib/quorum-kubeadm
    files:
      - path: /usr/local/lib/quorum-kubeadm/defrag.pyz
        mode: "0755"
        content_b64: "{{ lookup('quorum.kubeadm.host_program', 'defrag.main') }}"
      - path: /etc/systemd/system/quorum-kubeadm-defrag.service
        content: "{{ lookup('ansible.builtin.template', 'defrag.service.j2') }}"
      - path: /etc/systemd/system/quorum-kubeadm-defrag.timer
        content: "{{ lookup('ansible.builtin.template', 'defrag.timer.j2') }}"
    units:
      - name: quorum-kubeadm-defrag.timer
        enabled: "{{ etcd_defrag_timer | bool }}"
        state: "{{ 'started' if etcd_defrag_timer | bool else 'stopped' }}"
  register: __etcd_defrag_timer

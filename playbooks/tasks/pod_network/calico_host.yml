---
# NetworkManager would change the routes of Calico's interfaces. The file is harmless on hosts without it.
- name: pod_network | calico_host | Keep NetworkManager off Calico's interfaces
  quorum.kubeadm.host_config:
    directories:
      - path: /etc/NetworkManager
      - path: /etc/NetworkManager/conf.d
    files:
      - path: /etc/NetworkManager/conf.d/90-quorum-kubeadm-calico.conf
        content: |
          # Kept by quorum.kubeadm. Changes are overwritten.
          [device-quorum-kubeadm-calico]
          match-device=interface-name:cali*;interface-name:tunl*;interface-name:vxlan*.calico;interface-name:*.cali
          managed=0
    units:
      - name: NetworkManager.service
        reads: [/etc/NetworkManager/conf.d/90-quorum-kubeadm-calico.conf]
  register: __calico_host

# A reload rereads the configuration and leaves all connections up.
- name: pod_network | calico_host | Reload NetworkManager
  ansible.builtin.systemd_service:
    name: NetworkManager.service
    state: reloaded
  when: __calico_host.stale_units | default([]) is truthy

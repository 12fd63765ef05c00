---
- name: directories | Create them for HAProxy's socket and keepalived's script
  quorum.kubeadm.host_config:
    directories: >-
      {{ [{'path': '/etc/systemd/system/haproxy.service.d'}]
         + ([{'path': __kube_lb_os.kube_lb_check_script | dirname}] if kube_lb_serves_vip | bool else []) }}
    files:
      - path: /etc/systemd/system/haproxy.service.d/10-quorum-kubeadm.conf
        content: |
          # Kept by quorum.kubeadm.
          [Service]
          RuntimeDirectory=haproxy
  when: __kube_lb_os.kube_lb_lacks_directories

---
__kube_lb_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ kube_lb_os_family ~ '.yml') | from_yaml }}"
__kube_lb_vrid: "{{ kube_lb_vrid if kube_lb_vrid | int > 0 else (kube_vip | quorum.kubeadm.vrid) }}"
# Before 2.3.2, keepalived accepts subsecond intervals for advertisements, but not for checks.
__kube_lb_script_seconds: "{{ kube_lb_advert_seconds if kube_lb_keepalived_subsecond_checks | bool else 1 }}"
__kube_lb_packages: "{{ __kube_lb_os.kube_lb_packages if kube_lb_serves_vip | bool else ['haproxy'] }}"
__kube_lb_drop_in:
  path: /etc/systemd/system/haproxy.service.d/10-quorum-kubeadm.conf
  content: "{{ lookup('ansible.builtin.template', 'haproxy-drop-in.conf.j2') }}"
__kube_lb_haproxy:
  directories:
    - path: /etc/haproxy
    - path: /etc/systemd/system/haproxy.service.d
  files:
    - "{{ __kube_lb_drop_in }}"
    - path: /etc/haproxy/kube-api.lua
      content: "{{ lookup('ansible.builtin.template', 'kube-api.lua.j2') }}"
    - path: /etc/haproxy/kube-ca.crt
      content: "{{ kube_lb_ca | quorum.kubeadm.as_pem }}"
    - path: /etc/haproxy/haproxy.cfg
      content: "{{ lookup('ansible.builtin.template', 'haproxy.cfg.j2') }}"
      validate: [haproxy, -c, -f, "{}"]
  units:
    - name: haproxy.service
      enabled: true
      state: started
      reads:
        - /etc/haproxy/haproxy.cfg
        - /etc/haproxy/kube-ca.crt
        - /etc/haproxy/kube-api.lua
        - /etc/systemd/system/haproxy.service.d/10-quorum-kubeadm.conf
__kube_lb_keepalived:
  directories: >-
    {{ [{'path': '/etc/keepalived'}]
       + ([{'path': __kube_lb_os.kube_lb_check_script | dirname}] if __kube_lb_os.kube_lb_lacks_directories else []) }}
  files:
    - path: "{{ __kube_lb_os.kube_lb_check_script }}"
      mode: "0755"
      content: "{{ lookup('ansible.builtin.template', 'check-haproxy.j2') }}"
    - path: /etc/keepalived/keepalived.conf
      mode: "0600"
      content: "{{ lookup('ansible.builtin.template', 'keepalived.conf.j2') }}"
      validate: [keepalived, -t, -f, "{}"]
  units:
    - name: keepalived.service
      enabled: true
      state: started
      reads: [/etc/keepalived/keepalived.conf]

---
kube_lb_package_module: apt
kube_lb_packages: [haproxy, keepalived]
# If SELinux is on, it lets HAProxy use only the ports of web servers.
kube_lb_selinux_booleans: [haproxy_bind_all_tcp_ports, haproxy_connect_all_tcp_ports]
kube_lb_check_script: /etc/keepalived/check-haproxy
kube_lb_lacks_directories: false

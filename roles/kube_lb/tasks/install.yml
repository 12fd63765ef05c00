---
- name: install | Install HAProxy and keepalived
  quorum.kubeadm.host_packages:
    names: "{{ __kube_lb_packages }}"
    installed: "{{ kube_lb_installed_packages }}"
    manager: "{{ __kube_lb_os.kube_lb_package_module }}"

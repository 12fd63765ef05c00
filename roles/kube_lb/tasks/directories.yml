---
- name: directories | Prepare HAProxy's unit, and let it use the API's ports under SELinux
  quorum.kubeadm.host_config:
    directories:
      - path: "{{ __kube_lb_drop_in.path | dirname }}"
      - path: "{{ __kube_lb_os.kube_lb_check_script | dirname }}"
    files: ["{{ __kube_lb_drop_in }}"]
    selinux_booleans: "{{ __kube_lb_os.kube_lb_selinux_booleans }}"

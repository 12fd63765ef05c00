---
- name: adopt | Create the directories that the packages lack
  ansible.builtin.import_tasks: directories.yml

- name: adopt | Let HAProxy use the API's ports under SELinux
  quorum.kubeadm.host_config:
    selinux_booleans: "{{ __kube_lb_os.kube_lb_selinux_booleans }}"

- name: adopt | Switch HAProxy and keepalived, or switch them back
  quorum.kubeadm.adopt_balancer:
    state: "{{ kube_lb_adopt_state }}"
    files: "{{ __kube_lb_haproxy.files + __kube_lb_keepalived.files }}"

---
- name: stop_static_pods | Stop the static pods, and wait for them to exit
  quorum.kubeadm.static_pods_hold:
    state: stopped
    components: "{{ kube_control_plane_static_pods }}"
    graceful: "{{ kube_control_plane_pods_graceful }}"
    timeout: "{{ kube_control_plane_pods_timeout }}"

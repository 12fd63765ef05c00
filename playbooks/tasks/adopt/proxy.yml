---
# Replaces kubespray's static pod with the HAProxy of kube_lb, on the same port. The node loses the API for a few seconds.
- name: adopt | proxy | Save the files of the original proxy
  quorum.kubeadm.adopt_node:
    state: proxy_saved

- name: adopt | proxy | Install HAProxy
  ansible.builtin.import_tasks: ../cluster/install_proxy.yml

- name: adopt | proxy | Write its configuration
  ansible.builtin.import_tasks: ../cluster/configure_haproxy.yml
  vars:
    haproxy_ca: "{{ __kube_preflight_plan.plan.ca_pem }}"
    kube_lb_staged: true

- name: adopt | proxy | Stop the static pod, and start HAProxy
  quorum.kubeadm.adopt_node:
    state: proxy_switched
    server: "{{ __cluster.local_proxy_url | replace('https://', '') }}"

- name: adopt | proxy | Check that HAProxy runs as site would leave it
  ansible.builtin.import_tasks: ../cluster/configure_haproxy.yml
  vars:
    haproxy_ca: "{{ __kube_preflight_plan.plan.ca_pem }}"

---
- name: certificate | Read the cluster's CA
  quorum.kubeadm.monitor_certificate:
    state: queried
  register: __kube_monitor_authority
  delegate_to: "{{ kube_monitor_ca_host }}"

- name: certificate | Create the directory
  quorum.kubeadm.host_config:
    users: [kube-monitor]
    directories:
      - path: /etc/quorum-kubeadm
      - path: "{{ __kube_monitor_directory }}"

- name: certificate | Generate a key and a CSR if the certificate needs renewal
  quorum.kubeadm.monitor_certificate:
    state: requested
    name: "{{ inventory_hostname }}"
    ca: "{{ __kube_monitor_authority.ca }}"
    within_days: "{{ kube_monitor_renew_within_days }}"
    serving: "{{ __kube_monitor_serves }}"
  register: __kube_monitor_request

- name: certificate | Sign the request
  quorum.kubeadm.monitor_certificate:
    state: signed
    name: "{{ inventory_hostname }}"
    request: "{{ __kube_monitor_request.request }}"
    serving: "{{ __kube_monitor_serves }}"
  register: __kube_monitor_signed
  delegate_to: "{{ kube_monitor_ca_host }}"
  when: __kube_monitor_request.request | length > 0

# Prometheus, Alertmanager and Thanos reread the file for every connection, so they need no restart.
- name: certificate | Install the certificate
  quorum.kubeadm.monitor_certificate:
    state: installed
    certificate: "{{ __kube_monitor_signed.certificate }}"
    group: kube-monitor
  when: __kube_monitor_request.request | length > 0

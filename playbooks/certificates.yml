---
# Lists every certificate on every host: when it expires, which CA signed it, and whether the port serves the certificate that is
# on disk. Works without the API. Fails if a certificate is broken or about to expire.
# Changes: Nothing, except the metrics file if you ask for one.
#   -e kube_certificates_warn_days=DAYS   Warn about certificates that expire within this many days (30)
#   -e kube_certificates_fail_days=DAYS   Fail if a certificate expires within this many days (7)
#   -e output=json                        Report format (table)
#   -e output_file=FILE                   Also write the JSON document to this file on the Ansible host
#   -e kube_certificates_metrics_dir=DIR  Write a file for node_exporter's textfile collector to this directory on every host
# `make docs` generates this comment from certificates.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: certificates

- name: Certificates | Check every host
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Certificates | Read the host's certificates
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_certificates
      vars:
        kube_certificates_host_roles: "{{ __cluster.host_roles[inventory_hostname] }}"
        kube_certificates_address: "{{ kube_node_address }}"
        kube_certificates_api_names: "{{ [kube_vip] + (['127.0.0.1'] if __cluster.local_proxy_url else []) }}"

    - name: Certificates | Report
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_certificates
        tasks_from: report
      vars:
        kube_certificates_hosts: "{{ (__cluster.nodes + __cluster.load_balancers + __cluster.etcd_machines) | unique }}"
        __kube_certificates_output: "{{ lookup('quorum.kubeadm.option', 'output') }}"
        __kube_certificates_output_file: "{{ lookup('quorum.kubeadm.option', 'output_file') }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e kube_certificates_output=json       Old name of output (table)
#   -e kube_certificates_output_file=FILE  Old name of output_file

---
- name: report | Report the certificates of all hosts
  quorum.kubeadm.step:
    name: certificate_report
    args:
      hosts: "{{ kube_certificates_hosts }}"
      warn_days: "{{ kube_certificates_warn_days }}"
      fail_days: "{{ kube_certificates_fail_days }}"
      register: __kube_certificates_info
      metrics_register: __kube_certificates_metrics
      # The certificates playbook passes its options `output` and `output_file` in the private variables.
      output: "{{ __kube_certificates_output | default(kube_certificates_output) }}"
      output_file: "{{ __kube_certificates_output_file | default(kube_certificates_output_file) }}"
  register: __kube_certificates_report

---
short_description: Report the expiry of every certificate
description: >-
  Lists every certificate on every host: when it expires, which CA signed it, and whether the port serves the
  certificate that is on disk. Works without the API. Fails if a certificate is broken or about to expire.
argument_specs:
  certificates:
    short_description: Options of the certificates playbook
    topic: Build and inspect
    position: 5
    guide: certificates.md#check-certificates
    changes: Nothing, except the metrics file if you ask for one.
    one_stage: only reads
    without_run_lock: changes no cluster
    examples: ansible-playbook quorum.kubeadm.certificates -i cluster
    options:
      kube_certificates_warn_days:
        description: Warn about certificates that expire within this many days.
        type: float
        default: 30
        metavar: DAYS
      kube_certificates_fail_days:
        description: Fail if a certificate expires within this many days.
        type: float
        default: 7
        metavar: DAYS
      output:
        description: Report format. V(json) prints one JSON document on a line that starts with C({"certificates":).
        aliases: [kube_certificates_output]
      output_file:
        aliases: [kube_certificates_output_file]
      kube_certificates_metrics_dir:
        description: Write a file for node_exporter's textfile collector to this directory on every host.
        type: str
        metavar: DIR

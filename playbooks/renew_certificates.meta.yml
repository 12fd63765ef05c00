---
short_description: Renew certificates that are due
description: >-
  Renews certificates that are due, one control plane node at a time, with the same safety checks as an upgrade. Restarts the
  components that use them, and checks that the new certificates are served. Works with expired certificates and without
  the API.
argument_specs:
  renew_certificates:
    short_description: Options of the renew_certificates playbook
    topic: Certificates and keys
    position: 1
    guide: certificates.md#renew-certificates
    changes: Certificates that are due, and components that still use older ones.
    check_mode: Print the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.renew_certificates -i cluster
    option_sets: [serving]
    options:
      renew_within_days:
        description: >-
          Renew certificates that expire within this many days. A certificate is not due before two thirds of its
          lifetime have passed.
        type: float
        default: 90
        metavar: DAYS
      renew_all:
        description: Renew all certificates, due or not.
        type: bool
        default: false
      renew_valid_days:
        description: Lifetime of the new certificates, or 0 for kube_certificate_valid_days. Set it if the CA expires sooner.
        type: int
        default: 0
        metavar: DAYS
      allow_downtime:
        aliases: [renew_allow_downtime]

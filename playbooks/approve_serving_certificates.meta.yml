---
short_description: Approve kubelet serving certificates
description: >-
  Approves the serving certificate requests that kubelets send when they renew, if the names and addresses match the
  inventory. Only needed with C(kube_kubelet_serving_certificates). Schedule it if the cluster has no renewal timer.
argument_specs:
  approve_serving_certificates:
    short_description: Options of the approve_serving_certificates playbook
    topic: Certificates and keys
    position: 3
    guide: certificates.md#kubelet-serving-certificates
    changes: Those requests, and the list of node names that the renewal timer uses.
    check_mode: Show what would be approved.
    one_stage: one request to the API
    examples: ansible-playbook quorum.kubeadm.approve_serving_certificates -i cluster
    option_sets: [serving]
    options: {}

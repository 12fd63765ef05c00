---
title: Pod network probes
description: Clients probe the API and a small workload while the pod network changes.
options:
  kube_cni_client_seconds:
    description: Longest acceptable client wait, from 2 to 3600.
    type: int
    default: 10
    metavar: SECONDS
  kube_cni_client_rate:
    description: Probe requests of each kind per second, from 1 to 10. Use 2 on small machines.
    type: int
    default: 4
    metavar: N
  kube_verify_image:
    description: Probe pod image, for registries that lack the Kubernetes test images.
    type: str
    default_text: agnhost
    metavar: IMAGE

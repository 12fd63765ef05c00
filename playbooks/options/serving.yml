---
title: Serving certificate requests
description: This applies with C(kube_kubelet_serving_certificates).
options:
  serving_deny_others:
    description: >-
      Deny kubelet serving certificate requests that do not match the inventory. Otherwise they stay pending.
    type: bool
    default: false

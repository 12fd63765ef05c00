---
name: kyverno
version: 1.19.0
description: Validates, changes and generates objects according to your policies.
namespace: kyverno
# Upstream's range ends at 1.35. The lab has also run this release on 1.36.
kubernetes: {oldest: "1.33", tested: "1.35", newest: "1.36"}
sequential_upgrades: true
provides: [policy]

settings:
  exempt_namespaces:
    type: list
    format: name
    description: Namespaces that no policy applies to, in addition to those of Kubernetes, the pod network and the add-ons.

images:
  reg.kyverno.io/kyverno/kyverno:v1.19.0: null
  reg.kyverno.io/kyverno/kyvernopre:v1.19.0: null
  reg.kyverno.io/kyverno/background-controller:v1.19.0: null
  reg.kyverno.io/kyverno/cleanup-controller:v1.19.0: null
  reg.kyverno.io/kyverno/reports-controller:v1.19.0: null

chart: https://kyverno.github.io/kyverno/kyverno-3.9.0.tgz
sha256: 9663e8d3d15b070e5925b4f26b3f9a8824872a42ac7bf27ca105c897cb5aba51
values:
  global: {priorityClassName: system-cluster-critical}
  admissionController:
    replicas: {$cluster: "max([`1`, min([schedulable, `3`])])"}
    # Kyverno stops listening on SIGTERM. Until its Service has dropped the pod, requests to it would be rejected.
    container: {lifecycle: {preStop: {sleep: {seconds: 5}}}}
  # Policies fail closed, so nothing that the cluster needs for a cold start may depend on them.
  features: {excludeBootstrapResources: {enabled: true}}
  config:
    webhooks:
      namespaceSelector:
        matchExpressions:
          - {key: kubernetes.io/metadata.name, operator: NotIn, values: {$cluster: "[system_namespaces, 'kube-node-lease'][]"}}
          - $setting: "exempt_namespaces && {key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: exempt_namespaces} || `null`"
  # Both are Helm hooks. remove_addon deletes the webhooks that Kyverno has registered.
  crds: {migration: {enabled: false}}
  webhooksCleanup: {enabled: false}

replicated:
  - kyverno-admission-controller
  - kyverno-background-controller
  - kyverno-cleanup-controller
  - kyverno-reports-controller

health:
  - name: Kyverno has registered its webhook for policies
    path: /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kyverno-policy-validating-webhook-cfg
    expect: "webhooks[?clientConfig.caBundle]"
    hint: "Read its log: kubectl -n kyverno logs deployment/kyverno-admission-controller"

proofs:
  - type: objects
    name: A policy denies what it forbids
    create:
      # It matches only the two objects below, and fails open in case a killed run leaves it behind.
      - apiVersion: policies.kyverno.io/v1
        kind: ValidatingPolicy
        metadata: {name: PROBE_NAMESPACE}
        spec:
          validationActions: [Deny]
          failurePolicy: Ignore
          evaluation: {background: {enabled: false}}
          matchConstraints:
            objectSelector: {matchLabels: &labels {quorum.kubeadm/proof: kyverno}}
            resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
          validations:
            - {expression: "object.metadata.name != 'forbidden'", message: the proof forbids this name}
    expect:
      - name: Kyverno has configured its webhook for the policy
        path: /apis/policies.kyverno.io/v1/validatingpolicies/PROBE_NAMESPACE
        expect: "status.conditionStatus.conditions[?type == 'WebhookConfigured' && status == 'True']"
        show: status.conditionStatus.conditions[].message
    denial: the proof forbids this name
    denied: [{apiVersion: v1, kind: ConfigMap, metadata: {name: forbidden, labels: *labels}}]
    allowed: [{apiVersion: v1, kind: ConfigMap, metadata: {name: permitted, labels: *labels}}]

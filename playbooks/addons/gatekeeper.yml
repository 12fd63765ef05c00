---
name: gatekeeper
version: 3.23.1
description: Admission policies with Open Policy Agent, and a policy that denies privileged pods.
namespace: gatekeeper-system
kubernetes: {oldest: "1.34", tested: "1.37"}
provides: [policy]

settings:
  privileged_pods:
    type: string
    choices: [deny, warn, dryrun, allow]
    default: deny
    description: What happens to privileged pods. dryrun only lists them in the constraint's status, and allow installs no policy.
  exempt_namespaces:
    type: list
    description: >-
      More namespaces that may run privileged pods. A name may start or end with *. The namespaces of Kubernetes, the pod
      network and the listed add-ons are always exempt.

images:
  docker.io/openpolicyagent/gatekeeper:v3.23.1: null

steps:
  # Upstream's manifest already has three webhook replicas and a disruption budget.
  - name: Gatekeeper
    manifest: https://raw.githubusercontent.com/open-policy-agent/gatekeeper/v3.23.1/deploy/gatekeeper.yaml
    sha256: 3c178abe6de4dcdcd2810c2945468a0d7a15ccf0036e324b73308643e94d6f72
    patches:
      - kind: Deployment
        name: gatekeeper-audit
        merge: {spec: {template: {spec: {containers: [{name: manager, imagePullPolicy: IfNotPresent}]}}}}
      - kind: Deployment
        name: gatekeeper-controller-manager
        merge:
          spec:
            template:
              spec:
                containers: [{name: manager, imagePullPolicy: IfNotPresent}]
                # Upstream only prefers different nodes. If all replicas die with one node, no policy is enforced.
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: DoNotSchedule
                    nodeTaintsPolicy: Honor
                    labelSelector: {matchLabels: {gatekeeper.sh/operation: webhook}}
                    matchLabelKeys: [pod-template-hash]
      # After a cold start the webhooks time out until their pods run. Leases and system pods must not wait for that.
      - kind: MutatingWebhookConfiguration
        name: gatekeeper-mutating-webhook-configuration
        merge:
          webhooks:
            - name: mutation.gatekeeper.sh
              namespaceSelector: &not_system
                matchExpressions:
                  - {key: admission.gatekeeper.sh/ignore, operator: DoesNotExist}
                  - key: kubernetes.io/metadata.name
                    operator: NotIn
                    values: [gatekeeper-system, kube-flannel, kube-node-lease, kube-system]
      - kind: ValidatingWebhookConfiguration
        name: gatekeeper-validating-webhook-configuration
        merge:
          webhooks:
            - name: validation.gatekeeper.sh
              namespaceSelector: *not_system
            # This webhook fails closed. It guards only this label, so other namespaces need not depend on it.
            - name: check-ignore-label.gatekeeper.sh
              objectSelector: {matchExpressions: [{key: admission.gatekeeper.sh/ignore, operator: Exists}]}

  - name: Policy template
    when: privileged_pods != 'allow'
    objects:
      - apiVersion: templates.gatekeeper.sh/v1
        kind: ConstraintTemplate
        metadata: {name: noprivilegedcontainers}
        spec:
          crd: {spec: {names: {kind: NoPrivilegedContainers}}}
          targets:
            - target: admission.k8s.gatekeeper.sh
              rego: |
                package noprivilegedcontainers

                lists := ["containers", "initContainers", "ephemeralContainers"]

                violation[{"msg": msg}] {
                  container := input.review.object.spec[lists[_]][_]
                  container.securityContext.privileged
                  not already_privileged(container.name)
                  msg := sprintf("container %v must not be privileged", [container.name])
                }

                # A pod that predates the policy must remain updatable, or its finalizers could not be removed.
                already_privileged(name) {
                  input.review.operation == "UPDATE"
                  old := input.review.oldObject.spec[lists[_]][_]
                  old.name == name
                  old.securityContext.privileged
                }
    wait:
      - name: Gatekeeper has created the policy's kind
        path: /apis/constraints.gatekeeper.sh/v1beta1
        expect: "contains(resources[].name, 'noprivilegedcontainers')"
        hint: "Read its log: kubectl -n gatekeeper-system logs deployment/gatekeeper-audit"

  - name: Policy
    when: privileged_pods != 'allow'
    objects:
      - apiVersion: constraints.gatekeeper.sh/v1beta1
        kind: NoPrivilegedContainers
        metadata: {name: no-privileged-containers}
        spec:
          enforcementAction: {$setting: privileged_pods}
          match:
            kinds: [{apiGroups: [""], kinds: [Pod]}]
            excludedNamespaces: {$setting: exempt_namespaces}
            namespaceSelector:
              matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: {$cluster: system_namespaces}}]

privileged_only_in:
  - {when: privileged_pods == 'deny', namespaces: {$cluster: system_namespaces}}
  - {when: privileged_pods == 'deny', namespaces: {$setting: exempt_namespaces}}

health:
  - name: Gatekeeper has loaded the policy against privileged pods
    when: privileged_pods != 'allow'
    path: /apis/constraints.gatekeeper.sh/v1beta1/noprivilegedcontainers/no-privileged-containers
    expect: "status.byPod[?enforced && contains(operations, 'webhook')] && !(status.byPod[?errors])"
    show: status.byPod[].errors[].message
    hint: "Read its log: kubectl -n gatekeeper-system logs deployment/gatekeeper-controller-manager"
removable:
  - name: No other policy uses Gatekeeper
    path: /apis/templates.gatekeeper.sh/v1/constrainttemplates?labelSelector=!quorum.kubeadm/addon
    optional: true
    expect: "!items"
    show: items[].metadata.name
    hint: Delete these ConstraintTemplates, which also deletes their constraints
proofs:
  - type: objects
    name: A privileged pod is denied
    when: privileged_pods == 'deny'
    denial: must not be privileged
    denied:
      - apiVersion: v1
        kind: Pod
        metadata: {name: privileged}
        spec: {containers: [{name: probe, image: PROBE_IMAGE, securityContext: {privileged: true}}]}
    allowed:
      - apiVersion: v1
        kind: Pod
        metadata: {name: unprivileged}
        spec: {containers: [{name: probe, image: PROBE_IMAGE}]}

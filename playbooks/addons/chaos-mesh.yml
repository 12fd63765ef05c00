---
name: chaos-mesh
version: 2.8.3
description: Injects faults into the pods of namespaces that have the annotation chaos-mesh.org/inject=enabled.
namespace: chaos-mesh
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
# Upstream's range ends at 1.35. The lab has also run this release on 1.37.
kubernetes: {oldest: "1.34", tested: "1.35", newest: "1.37"}
# Without it, the chart generates new certificates each time it is rendered.
requires: [cert-manager]

settings:
  all_namespaces:
    type: boolean
    default: false
    description: Whether experiments can also target namespaces without the annotation, including kube-system.

# The experiment pod-failure replaces a pod's images with the last one.
images:
  ghcr.io/chaos-mesh/chaos-mesh:v2.8.3: null
  ghcr.io/chaos-mesh/chaos-daemon:v2.8.3: null
  ghcr.io/chaos-mesh/chaos-coredns:v0.2.8: null
  registry.k8s.io/pause:3.10: null

chart: https://charts.chaos-mesh.org/chaos-mesh-2.8.3.tgz
sha256: c96a2d6490c1fbb0693e18b04e2ab6f60ca45046c64e98ca774f72ac1eaf2a47
values:
  enableProfiling: false
  webhook: {certManager: {enabled: true}}
  controllerManager:
    replicaCount: 1  # replicated raises it if there are nodes for more
    enableFilterNamespace: {$setting: "!all_namespaces"}
    # The chart would generate a random client certificate for chaosd, which runs experiments outside Kubernetes.
    chaosdSecurityMode: false
    podChaos: {podFailure: {pauseImage: "registry.k8s.io/pause:3.10"}}
  chaosDaemon: {runtime: containerd, socketPath: /run/containerd/containerd.sock}
  dashboard: {create: false}
# This annotation is random, so every run would restart the pods.
patches:
  - kind: Deployment
    name: chaos-controller-manager
    merge: &not_random {spec: {template: {metadata: {annotations: {rollme: null}}}}}
  - {kind: DaemonSet, name: chaos-daemon, merge: *not_random}

replicated: [chaos-controller-manager, chaos-dns-server]

health:
  - name: The API server trusts Chaos Mesh's webhooks
    path: /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/chaos-mesh-mutation
    expect: "webhooks && !(webhooks[?!(clientConfig.caBundle)])"
    hint: "Check its certificates: kubectl -n chaos-mesh get certificates"

proofs:
  - type: objects
    name: An experiment kills a pod
    create:
      - apiVersion: v1
        kind: Namespace
        metadata:
          name: &target PROBE_NAMESPACE-chaos
          labels: {pod-security.kubernetes.io/enforce: restricted}
          annotations: {chaos-mesh.org/inject: enabled}
      # The namespace's default account may not exist yet.
      - {apiVersion: v1, kind: ServiceAccount, metadata: {name: target, namespace: *target}}
      - apiVersion: v1
        kind: Pod
        metadata: {name: target, namespace: *target}
        spec:
          serviceAccountName: target
          terminationGracePeriodSeconds: 1
          securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: probe
              image: PROBE_IMAGE
              args: [pause]
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      # A single experiment would select nothing if the controller had not seen the pod yet.
      - apiVersion: chaos-mesh.org/v1alpha1
        kind: Schedule
        metadata: {name: kill, namespace: *target}
        spec:
          schedule: "@every 5s"
          concurrencyPolicy: Allow
          historyLimit: 2
          type: PodChaos
          podChaos: {action: pod-kill, mode: all, selector: {namespaces: [*target]}}
    expect:
      - name: The pod has been killed
        path: /api/v1/namespaces/PROBE_NAMESPACE-chaos/pods
        expect: "!items"
        hint: "Read its log: kubectl -n chaos-mesh logs -l app.kubernetes.io/component=controller-manager"

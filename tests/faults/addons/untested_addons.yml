---
# The inputs of untested_addons.py, for each add-on that is marked untested or has run with only some settings.
#   least    the required settings
#   most     settings that turn on every optional step and condition, in addition to those
#   single   Deployments that must have one replica
#   unused   images that upstream's files name for features that the add-on leaves off
#   written  by path, what the add-on's controllers write when it works
chaos-mesh:
  most: {all_namespaces: true}
falco:
  most:
    priority: warning
    http_output: http://falcosidekick.example.com:2801
    rules: |
      - {rule: Terminal shell in container, enabled: false, override: {enabled: replace}}
fluent-bit:
  least:
    outputs: |
      [OUTPUT]
          Name   loki
          Match  *
          Host   logs.example.com
  most:
    secrets: {LOKI_PASSWORD: not-a-real-password}
kyverno:
  most: {exempt_namespaces: [legacy]}
  written:
    /apis/policies.kyverno.io/v1/validatingpolicies/PROBE_NAMESPACE:
      status:
        conditionStatus:
          conditions:
            - {type: WebhookConfigured, status: "True", reason: Succeeded, message: "", lastTransitionTime: "2026-01-01T00:00:00Z"}
nvidia-device-plugin:
  most: {mig_strategy: mixed}
  written:
    /apis/apps/v1/namespaces/nvidia-device-plugin/daemonsets/nvidia-device-plugin: {status: {desiredNumberScheduled: 1}}
opencost:
  least: {prometheus_url: "http://prometheus-server.monitoring.svc", cpu_price: "20", memory_price: "2.5"}
  most: {storage_price: "0.05", gpu_price: "700"}
prometheus-adapter:
  least: {prometheus_url: "http://prometheus-server.monitoring.svc"}
  most:
    rules: &rules
      - seriesQuery: queue_length
        resources: {overrides: {namespace: {resource: namespace}}}
        metricsQuery: sum(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)
    external_rules: *rules
  written:
    /apis/apiregistration.k8s.io/v1/apiservices/v1beta1.custom.metrics.k8s.io: &available
      status: {conditions: [{type: Available, status: "True"}]}
    /apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io: *available
rook-ceph:
  least:
    filesystem: false
    nodes:
      - {name: w1, devices: [/dev/disk/by-id/a, /dev/disk/by-id/b]}
      - {name: w2, devices: [/dev/disk/by-id/c]}
      - {name: w3, devices: [/dev/disk/by-id/d]}
  most: {filesystem: true, failure_domain: zone, default_class: true, encrypted: true, osd_memory: 8Gi}
  single: [rook-ceph-operator]
  unused: ["quay.io/csiaddons/k8s-sidecar:v0.14.0"]
  written:
    /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephclusters/rook-ceph:
      status: {phase: Ready, ceph: {health: HEALTH_OK, lastChecked: "2100-01-01T00:00:00Z"}}
    /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephblockpools/block: {status: {phase: Ready}}
    /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephfilesystems/shared: {status: {phase: Ready}}

---
name: prometheus-adapter
version: 0.12.0
description: Serves metrics from your Prometheus to HorizontalPodAutoscalers.
namespace: prometheus-adapter
kubernetes: {oldest: "1.34"}
after: [prometheus]

settings:
  prometheus_url:
    type: string
    format: url
    required: true
    description: A Prometheus that scrapes your workloads and that pods can reach, such as http://prometheus-server.monitoring.svc.
  rules:
    type: list
    description: Rules for custom metrics, in the adapter's format. They are added to the default rules.
  external_rules:
    type: list
    description: Rules for external metrics. If there are any, the adapter also serves external.metrics.k8s.io.
checks:
  - expect: "!([rules || `[]`, external_rules || `[]`][] | [?type(@) != 'object' || !seriesQuery || !metricsQuery])"
    message: Give each rule a seriesQuery and a metricsQuery

images:
  registry.k8s.io/prometheus-adapter/prometheus-adapter:v0.12.0: null

chart: https://github.com/prometheus-community/helm-charts/releases/download/prometheus-adapter-5.3.0/prometheus-adapter-5.3.0.tgz
sha256: aa6752b6207ed788522714c3ef7f67f27d423eb4d9512fecb52dc641b6434f31
values:
  # With port 0, the chart appends no port to the URL.
  prometheus: {url: {$setting: prometheus_url}, port: 0}
  rules: {custom: {$setting: rules}, external: {$setting: external_rules}}
  priorityClassName: system-cluster-critical
  resources: {requests: {cpu: 50m, memory: 128Mi}}
  logLevel: 1
# When a cluster shrinks to one node, the chart's empty affinity would replace the pod twice.
patches:
  - {kind: Deployment, name: prometheus-adapter, merge: {spec: {template: {spec: {affinity: null}}}}}

replicated: [prometheus-adapter]

health:
  - name: The custom metrics API is available
    path: /apis/apiregistration.k8s.io/v1/apiservices/v1beta1.custom.metrics.k8s.io
    expect: &available "status.conditions[?type == 'Available' && status == 'True']"
    show: status.conditions[].message
    hint: &read_log "Read its log: kubectl -n prometheus-adapter logs deployment/prometheus-adapter"
  - name: The external metrics API is available
    when: external_rules
    path: /apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io
    expect: *available
    show: status.conditions[].message
    hint: *read_log

proofs:
  - type: objects
    name: Metrics from Prometheus reach the custom metrics API
    expect:
      - name: The API lists at least one metric
        path: /apis/custom.metrics.k8s.io/v1beta1
        expect: resources
        hint: Check prometheus_url, and that this Prometheus scrapes your pods or the kubelets

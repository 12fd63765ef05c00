---
name: falco
version: 0.44.1
description: Reports suspicious system calls on every node. It needs a kernel with BTF, 5.8 or newer.
untested: true
namespace: falco
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
kubernetes: {oldest: "1.34"}
# The image is based on Wolfi.
cpu_level: 2

settings:
  priority:
    type: string
    choices: [emergency, alert, critical, error, warning, notice, informational, debug]
    default: notice
    description: The lowest priority of the rules to load.
  rules:
    type: string
    description: Custom rules, as the text of a Falco rules file. They are loaded after the default rules.
  http_output:
    type: string
    format: url
    description: >-
      A URL that receives each event as JSON, such as Falcosidekick's. Events also go to the pod's log. It is stored in a ConfigMap.

images:
  docker.io/falcosecurity/falco:0.44.1: null

chart: https://github.com/falcosecurity/charts/releases/download/falco-9.1.0/falco-9.1.0.tgz
sha256: 2a767d6aeccf2392c5e263ae1f5e0950520affe3a9908ff7986ac213649c45b4
values:
  podPriorityClassName: system-node-critical
  tolerations: [{operator: Exists}]
  # The image has this driver, the default rules and the container plugin, so a pod starts without downloads.
  driver: {kind: modern_ebpf, loader: {enabled: false}}
  falcoctl: {artifact: {install: {enabled: false}, follow: {enabled: false}}}
  # The kubelet would create a directory in place of each socket that does not exist.
  collectors:
    containerEngine:
      engines:
        cri: {sockets: [/run/containerd/containerd.sock]}
        bpm: &unused {enabled: false}
        containerd: *unused
        docker: *unused
        libvirt_lxc: *unused
        lxc: *unused
        podman: *unused
  # This also creates the Service that the proof queries.
  metrics: {enabled: true}
  customRules: {custom.yaml: {$setting: "rules || `null`"}}
  falco:
    # The image's drop-in files repeat what the chart and these values set.
    config_files: []
    priority: {$setting: priority}
    json_output: true
    time_format_iso_8601: true
    syslog_output: {enabled: false}
    http_output: {enabled: {$setting: "!(!http_output)"}, url: {$setting: http_output}}
# Without falcoctl, this volume refers to a ConfigMap that the chart does not create.
patches:
  - kind: DaemonSet
    name: falco
    merge: {spec: {template: {spec: {volumes: [{name: falcoctl-config-volume, $patch: delete}]}}}}

proofs:
  - type: objects
    name: Falco runs with its container plugin
    expect:
      - name: Falco reports its version and the container plugin
        path: /api/v1/namespaces/falco/services/falco-metrics:8765/proxy/versions
        expect: falco_version && plugin_versions.container
        show: plugin_versions
        hint: "Read its log: kubectl -n falco logs daemonset/falco"

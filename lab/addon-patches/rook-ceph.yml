---
patches:
  - {kind: ConfigMap, name: rook-ceph-operator-config, merge: {data: {ROOK_CEPH_ALLOW_LOOP_DEVICES: "true"}}}
  # All nodes share two cores, and each liveness probe starts a Python process.
  - kind: CephCluster
    merge:
      spec:
        resources: {mon: &small {requests: {cpu: 200m}}, osd: *small}
        healthCheck: {livenessProbe: {mon: &disabled {disabled: true}, mgr: *disabled, osd: *disabled}}
        crashCollector: {disable: true}
        monitoring: {metricsDisabled: true}
  - {kind: CephFilesystem, merge: {spec: {metadataServer: {livenessProbe: *disabled}}}}

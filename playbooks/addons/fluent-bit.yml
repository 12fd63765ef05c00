---
name: fluent-bit
version: 5.1.1
description: Sends container logs, the nodes' journals and the API server's audit log to your log store.
namespace: fluent-bit
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
kubernetes: {oldest: "1.34"}

settings:
  outputs:
    type: string
    required: true
    description: >-
      One or more [OUTPUT] sections in Fluent Bit's classic format. Containers have the tag kube.*, the journal host.*, and the audit log audit.
  filters:
    type: string
    description: >-
      [FILTER] sections that replace the chart's, which adds Kubernetes metadata and turns the keys of JSON lines into fields.
  secrets:
    type: mapping
    secret: true
    description: >-
      Passwords and tokens by name. Refer to them in outputs as ${NAME}. After you change only these, run
      kubectl -n fluent-bit rollout restart daemonset/fluent-bit.
  whole_journal:
    type: boolean
    default: false
    description: Send the whole journal, including the kernel and logins, instead of only the kubelet and containerd.
  audit_log:
    type: boolean
    default: false
    description: Send the API server's audit log. The bodies of requests and responses are only in the field log, as text.
  audit_log_path:
    type: string
    default: /var/log/kubernetes/audit/audit.log
    pattern: /var/log/[A-Za-z0-9_./-]+
    description: The audit log on the control plane nodes, below /var/log. An adopted cluster may have another path.
  scan_seconds:
    type: integer
    minimum: 1
    description: How often to look for new containers. Fluent Bit's default is 60, so it can miss a pod that exists for less time.
  max_retry_seconds:
    type: integer
    minimum: 10
    description: The longest pause between two attempts to send a record. Fluent Bit's default is 2000.
checks:
  - expect: contains(outputs, '[OUTPUT]')
    message: Start each output with the line [OUTPUT]
  - expect: "!filters || contains(filters, '[FILTER]')"
    message: Start each filter with the line [FILTER]
  - expect: "!(values(secrets || `{}`)[?type(@) != 'string'])"
    message: Put each value in secrets in quotes

images:
  cr.fluentbit.io/fluent/fluent-bit:5.1.1: null

steps:
  - name: Secrets
    when: secrets
    objects:
      - apiVersion: v1
        kind: Secret
        metadata: {name: fluent-bit}
        stringData: {$setting: secrets}

  - name: Fluent Bit
    chart: https://github.com/fluent/helm-charts/releases/download/fluent-bit-0.58.1/fluent-bit-0.58.1.tgz
    sha256: fc2235278cdb4e76befb8520464a66ff459c6d7711bbbc8755dedcc32799877b
    values:
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
      envFrom: {$setting: "secrets && [{secretRef: {name: 'fluent-bit'}}] || `null`"}
      env: {$setting: "audit_log && [{name: 'NODE_NAME', valueFrom: {fieldRef: {fieldPath: 'spec.nodeName'}}}] || `null`"}
      # The chart's probe fails while the log store is down, which would block upgrades.
      readinessProbe: {httpGet: {path: /}}
      daemonSetVolumes:
        - {name: logs, hostPath: {path: /var/log}}
        - {name: volatile-journal, hostPath: {path: /run/log}}
        - {name: machine-id, hostPath: {path: /etc/machine-id, type: File}}
        - {name: state, hostPath: {path: /var/lib/fluent-bit, type: DirectoryOrCreate}}
      daemonSetVolumeMounts:
        - {name: logs, mountPath: /var/log, readOnly: true}
        - {name: volatile-journal, mountPath: /run/log, readOnly: true}
        - {name: machine-id, mountPath: /etc/machine-id, readOnly: true}
        - {name: state, mountPath: /var/lib/fluent-bit}
      # The chart renders each part of config as a Helm template, which can read these values.
      addon:
        ipv6: {$cluster: ipv6}
        wholeJournal: {$setting: whole_journal}
        auditLog: {$setting: audit_log && audit_log_path}
        scanSeconds: {$setting: scan_seconds}
        maxRetrySeconds: {$setting: max_retry_seconds}
      # Read positions and unsent records are stored on the node, so they survive a restart.
      config:
        service: |
          [SERVICE]
              Flush                  1
              Parsers_File           /fluent-bit/etc/parsers.conf
              Parsers_File           /fluent-bit/etc/conf/custom_parsers.conf
              HTTP_Server            On
              HTTP_Port              2020
              storage.path           /var/lib/fluent-bit/buffer
              storage.max_chunks_up  64
          {{- if .Values.addon.ipv6 }}
              HTTP_Listen            ::
          {{- end }}
          {{- with .Values.addon.maxRetrySeconds }}
              scheduler.cap          {{ int . }}
          {{- end }}
          {{- if .Values.addon.auditLog }}
              Parsers_File           /fluent-bit/etc/conf/audit_parser.conf
          {{- end }}
        inputs: |
          [INPUT]
              Name              tail
              Tag               kube.*
              Path              /var/log/containers/*.log
              DB                /var/lib/fluent-bit/containers.db
              Read_From_Head    On
              Skip_Long_Lines   On
              multiline.parser  cri
              storage.type      filesystem
          {{- with .Values.addon.scanSeconds }}
              Refresh_Interval  {{ int . }}
          {{- end }}
          [INPUT]
              Name            systemd
              Tag             host.*
          {{- if not .Values.addon.wholeJournal }}
              Systemd_Filter  _SYSTEMD_UNIT=kubelet.service
              Systemd_Filter  _SYSTEMD_UNIT=containerd.service
          {{- end }}
              DB              /var/lib/fluent-bit/journal.db
              Read_From_Tail  On
              storage.type    filesystem
          {{- with .Values.addon.auditLog }}
          [INPUT]
              Name               tail
              Tag                audit
              Path               {{ . }}
              DB                 /var/lib/fluent-bit/audit.db
              Read_From_Head     On
              # An event can contain a request and a response of 3 MB each.
              Buffer_Chunk_Size  256k
              Buffer_Max_Size    8M
              Skip_Long_Lines    On
              storage.type       filesystem
          [FILTER]
              Name          parser
              Match         audit
              Key_Name      log
              Parser        kubernetes_audit
              Preserve_Key  On
          [FILTER]
              Name    modify
              Match   audit
              # As fields, the bodies would have conflicting types and exceed an index's limit of fields.
              Remove  requestObject
              Remove  responseObject
              Add     node ${NODE_NAME}
          {{- end }}
        filters: {$setting: filters || `null`}
        outputs: {$setting: outputs}
        extraFiles:
          audit_parser.conf:
            $setting: |
              audit_log && '[PARSER]
                  Name         kubernetes_audit
                  Format       json
                  Time_Key     stageTimestamp
                  Time_Format  %Y-%m-%dT%H:%M:%S.%L%z
                  Time_Keep    On
              ' || `null`

proofs:
  # The counters are those of one pod, since it started. Its own startup messages are always among the records.
  - type: objects
    name: Fluent Bit has delivered logs
    expect:
      - name: An output has delivered records
        path: /api/v1/namespaces/fluent-bit/services/fluent-bit:2020/proxy/api/v1/metrics
        expect: "sum(output.*.proc_records || `[]`) > `0`"
        show: output
        hint: "Check outputs, and read the log: kubectl -n fluent-bit logs daemonset/fluent-bit"

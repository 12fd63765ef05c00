---
name: velero
version: 1.18.3
description: Scheduled backups of applications and their volumes to an S3 bucket outside the cluster.
namespace: velero
# The node agent reads the pods' volumes through a host path.
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
kubernetes: {oldest: "1.34", tested: "1.37"}
sequential_upgrades: true
provides: [backup]

settings:
  bucket:
    type: string
    required: true
    pattern: '[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]'
    description: The name of an existing bucket.
  prefix:
    type: string
    description: A folder in the bucket. Clusters that share a bucket need different prefixes.
  s3_url:
    type: string
    format: url
    description: The URL of the S3 server. Omit it for AWS.
  region:
    type: string
    default: us-east-1
    description: The bucket's region.
  access_key:
    type: string
    required: true
    secret: true
    pattern: '\S+'
    description: The access key ID.
  secret_key:
    type: string
    required: true
    secret: true
    pattern: '\S+'
    description: The secret access key.
  ca_cert:
    type: string
    pattern: '(?s)\s*-----BEGIN CERTIFICATE-----.*'
    description: The PEM certificate of a private CA that signed the S3 server's certificate.
  repository_password:
    type: string
    secret: true
    description: >-
      The password that encrypts volume data. Without it, Velero uses a publicly known password. Set it before the first
      backup and never change it, because a restore needs the same password.
  schedule:
    type: string
    format: cron
    default: 0 2 * * *
    description: When to back up, in UTC.
  namespaces:
    type: list
    default: ["*"]
    min_items: 1
    description: The namespaces that the schedule backs up.
  retention:
    type: string
    format: duration
    default: 720h
    description: How long scheduled backups are kept.
  max_age_hours:
    type: integer
    default: 26
    minimum: 1
    description: verify fails if the last successful scheduled backup is older. It must exceed the schedule's longest interval.

images:
  docker.io/velero/velero:v1.18.3: null
  docker.io/velero/velero-plugin-for-aws:v1.14.3: null

steps:
  - name: Bucket credentials
    objects:
      - apiVersion: v1
        kind: Secret
        metadata: {name: velero-bucket}
        stringData:
          cloud:
            $setting: >-
              join(`"\n"`, ['[default]', join('=', ['aws_access_key_id', access_key]), join('=', ['aws_secret_access_key', secret_key])])
          ca.crt: {$setting: ca_cert}

  # Velero creates this Secret with its default password if it is missing at startup.
  - name: Repository password
    when: repository_password
    objects:
      - apiVersion: v1
        kind: Secret
        metadata: {name: velero-repo-credentials}
        stringData: {repository-password: {$setting: repository_password}}

  # The chart has the CRDs of Velero 1.18.1. Only this one has changed since.
  - name: Restore CRD
    manifest: https://raw.githubusercontent.com/vmware-tanzu/velero/v1.18.3/config/crd/v1/bases/velero.io_restores.yaml
    sha256: 91eab7251df2936fcfa7bed32736c3949e1f70bbe4dcadde2e5dc2d299613042

  # The server has no leader election, so it keeps one replica.
  - name: Velero
    chart: https://github.com/vmware-tanzu/helm-charts/releases/download/velero-12.1.0/velero-12.1.0.tgz
    sha256: cd23589ad1b2d25cdd3220f6866b3f6f4c5683c4c09494e76a14700b33f81f83
    exclude: [{kind: CustomResourceDefinition, name: restores.velero.io}]
    values:
      image: {tag: v1.18.3}
      initContainers:
        - name: velero-plugin-for-aws
          image: docker.io/velero/velero-plugin-for-aws:v1.14.3
          volumeMounts: [{name: plugins, mountPath: /target}]
      upgradeCRDs: false
      credentials: {useSecret: false}
      backupsEnabled: false
      snapshotsEnabled: false
      configuration: {defaultVolumesToFsBackup: true}
      resources: {requests: {cpu: 100m, memory: 128Mi}}
      readinessProbe: {periodSeconds: 5}
      # The chart's hour would outlast a drain. The gates below wait for running backups instead.
      terminationGracePeriodSeconds: 60
      deployNodeAgent: true
      nodeAgent:
        tolerations: [{operator: Exists}]
        resources: {requests: {cpu: 20m, memory: 64Mi}}

  - name: Location and schedule
    objects:
      - apiVersion: velero.io/v1
        kind: BackupStorageLocation
        metadata: {name: default}
        spec:
          provider: aws
          default: true
          credential: {name: velero-bucket, key: cloud}
          objectStorage:
            bucket: {$setting: bucket}
            prefix: {$setting: prefix}
            caCertRef: {$setting: "ca_cert && {name: 'velero-bucket', key: 'ca.crt'} || null"}
          config:
            region: {$setting: region}
            s3Url: {$setting: s3_url}
            s3ForcePathStyle: {$setting: "s3_url && 'true'"}
            # Many S3 servers reject the checksums that the AWS SDK sends by default.
            checksumAlgorithm: {$setting: "s3_url && ''"}
      - apiVersion: velero.io/v1
        kind: Schedule
        metadata: {name: default}
        spec:
          schedule: {$setting: schedule}
          template:
            # Backups would otherwise inherit the label that marks the add-on's own objects.
            metadata: {labels: {app.kubernetes.io/name: velero}}
            includedNamespaces: {$setting: namespaces}
            excludedNamespaces: {$setting: "contains(namespaces, '*') && ['velero'] || null"}
            ttl: {$setting: retention}

# Velero's own records of what is in the bucket.
keep: [Backup, BackupRepository, DeleteBackupRequest, DownloadRequest, PodVolumeBackup, PodVolumeRestore, Restore, ServerStatusRequest]
health:
  - name: Velero can reach its bucket
    path: /apis/velero.io/v1/namespaces/velero/backupstoragelocations/default
    expect: "status.phase == 'Available'"
    show: status.message || status.phase
    hint: Check the settings s3_url, bucket, access_key and secret_key, and that the bucket exists
  - name: The schedule starts backups
    path: /apis/velero.io/v1/namespaces/velero/schedules/default
    expect:
      $setting: >-
        join('', ['status.phase == `"Enabled"` && hours_since(status.lastBackup || metadata.creationTimestamp) < `',
        to_string(max_age_hours), '`'])
    show: "status.validationErrors || join(' ', ['last backup:', status.lastBackup || 'none'])"
    hint: "Run velero schedule describe default. If backups are meant to be this rare, raise max_age_hours"
  # Backups that a rebuilt cluster has just read from the bucket are old, but their objects are new.
  - name: A scheduled backup has completed recently
    # After a fix, the next backup may be a day away.
    awaited: false
    path: /apis/velero.io/v1/namespaces/velero/backups?labelSelector=velero.io/schedule-name=default
    expect:
      $setting: >-
        join('', ['items[?status.phase == `"Completed"` && hours_since(status.completionTimestamp) < `', to_string(max_age_hours),
        '`] || !(items[?hours_since(metadata.creationTimestamp) >= `', to_string(max_age_hours), '`])'])
    show: "sort_by(items, &metadata.name)[-3:].join(' ', [metadata.name, status.phase || 'New'])"
    hint: "Find the cause with velero backup describe, then run velero backup create --from-schedule default"
# Velero fails a running backup or restore if its server or a node agent restarts.
gates: &idle
  - name: No backup is running
    path: /apis/velero.io/v1/namespaces/velero/backups
    optional: true
    expect: "!(items[?status.phase == 'InProgress'])"
    show: "items[?status.phase == 'InProgress'].metadata.name"
    hint: Wait for the backup to finish
  - name: No restore is running
    path: /apis/velero.io/v1/namespaces/velero/restores
    optional: true
    expect: "!(items[?status.phase == 'InProgress'])"
    show: "items[?status.phase == 'InProgress'].metadata.name"
    hint: Wait for the restore to finish
removable: *idle
proofs:
  - type: objects
    name: Velero responds and has its S3 plugin
    create:
      - {apiVersion: velero.io/v1, kind: ServerStatusRequest, metadata: {name: PROBE_NAMESPACE, namespace: velero}, spec: {}}
    expect:
      - name: The server lists the plugin velero.io/aws
        path: /apis/velero.io/v1/namespaces/velero/serverstatusrequests/PROBE_NAMESPACE
        expect: "status.plugins[?name == 'velero.io/aws' && kind == 'ObjectStore']"
        show: status.phase

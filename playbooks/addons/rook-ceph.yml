---
name: rook-ceph
version: 1.20.6
description: Replicated block and file storage with Ceph, on the disks that you name.
namespace: rook-ceph
namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
kubernetes: {oldest: "1.31", newest: "1.36"}
sequential_upgrades: true
provides: [storage]
# Ceph's images are based on Enterprise Linux.
cpu_level: 2
kernel_modules:
  - {name: rbd, when: "!fuse"}
  - {name: ceph, when: "!fuse"}

settings:
  nodes:
    type: list
    required: true
    min_items: 3
    description: >-
      The storage nodes and their empty disks, as entries like {name: worker1, devices: [/dev/disk/by-id/ID]}.
      Ceph overwrites these disks and uses no others.
  failure_domain:
    type: string
    choices: [host, zone]
    default: host
    description: What the three copies are spread across. With zone, the storage nodes must be in at least three zones.
  filesystem:
    type: boolean
    default: true
    description: Whether to create a CephFS file system and the StorageClass ceph-filesystem, for ReadWriteMany volumes.
  fuse:
    type: boolean
    default: false
    description: Mount CephFS with FUSE, which is slower but needs neither kernel module. There is then no block storage. Decide before installing.
  default_class:
    type: boolean
    default: false
    description: Whether ceph-block, or ceph-filesystem with fuse, is the default StorageClass.
  encrypted:
    type: boolean
    default: false
    description: Whether new disks are encrypted. The storage nodes need the package lvm2 for this.
  osd_memory:
    type: string
    format: quantity
    default: 4Gi
    description: The memory request and limit of each disk's pod.
checks:
  - expect: >-
      length(nodes[?type(@) == 'object' && sort(keys(@)) == ['devices', 'name'] && type(name) == 'string' && name
      && type(devices) == 'array' && devices]) == length(nodes)
    message: Give each entry of nodes a name and a list of devices, and no other field
  - expect: "!(nodes[].devices[] | [?type(@) != 'string' || !starts_with(@, '/dev/') || contains(@, '*')])"
    message: Name each device by its full path, like /dev/disk/by-id/ID. Patterns are not supported
  - expect: "filesystem || !fuse"
    message: With fuse, leave filesystem on, because there is no block storage

# The operators start all but the first two.
images:
  docker.io/rook/ceph:v1.20.6: null
  quay.io/cephcsi/ceph-csi-operator:v1.0.4: null
  quay.io/ceph/ceph:v20.2.4: null
  quay.io/cephcsi/cephcsi:v3.17.0: null
  registry.k8s.io/sig-storage/csi-attacher:v4.12.0: null
  registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.17.0: null
  registry.k8s.io/sig-storage/csi-provisioner:v6.2.0: null
  registry.k8s.io/sig-storage/csi-resizer:v2.1.0: null
  registry.k8s.io/sig-storage/csi-snapshotter:v8.5.0: null

steps:
  - name: CRDs and CSI operator
    manifest:
      - url: https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/crds.yaml
        sha256: 7fa7462d44b35d636703a03a88120030692a06a05ac91ec253200cb4ae8c37cf
      - url: https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/common.yaml
        sha256: 2d59b3093446dcf7dd69c73ebaef2d41e8cdfd14af564c2e885d49ab8d190457
      - url: https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/csi-operator.yaml
        sha256: de0bf9160c8370220353d7140a4b60ee6d4b8eda5e260f395fd00cbdc1059ffb

  # Rook's operator has no leader election, so it keeps one replica. Volumes keep working while it is down.
  - name: Rook operator
    manifest: https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/operator.yaml
    sha256: c69bb7309b6dfc34a1eeab658a1f9c825c7d156fb26dc1a6a824f6a9735761a4
    exclude:
      - {kind: Driver, name: rook-ceph.rbd.csi.ceph.com, when: fuse}
    patches:
      - {kind: Driver, name: rook-ceph.cephfs.csi.ceph.com, when: fuse, merge: {spec: {cephFsClientType: autodetect}}}
      - kind: Deployment
        name: rook-ceph-operator
        merge: {spec: {template: {spec: {priorityClassName: system-cluster-critical}}}}
      - kind: OperatorConfig
        name: ceph-csi-operator-config
        merge:
          spec:
            driverSpecDefaults:
              controllerPlugin: {replicas: 2}
              # Pods on tainted nodes mount volumes too.
              nodePlugin: {tolerations: [{operator: Exists}]}

  - name: Ceph cluster
    objects:
      - apiVersion: ceph.rook.io/v1
        kind: CephCluster
        metadata: {name: rook-ceph}
        spec:
          cephVersion: {image: "quay.io/ceph/ceph:v20.2.4"}
          dataDirHostPath: /var/lib/rook
          mon: {count: 3, allowMultiplePerNode: false}
          mgr: {count: 2, allowMultiplePerNode: false}
          dashboard: {enabled: false}
          storage:
            useAllNodes: false
            useAllDevices: false
            nodes: {$setting: "nodes[].{name: name, devices: devices[].{name: @}}"}
            config: {encryptedDevice: {$setting: to_string(encrypted)}}
          placement:
            mon:
              topologySpreadConstraints:
                - maxSkew: 1
                  topologyKey: {$setting: "failure_domain == 'zone' && 'topology.kubernetes.io/zone' || 'kubernetes.io/hostname'"}
                  whenUnsatisfiable: ScheduleAnyway
                  labelSelector: {matchLabels: {app: rook-ceph-mon}}
          # Rook blocks the drain of a second failure domain until the first has recovered, and sets noout itself.
          disruptionManagement: {managePodBudgets: true, osdMaintenanceTimeout: 30}
          upgradeOSDRequiresHealthyPGs: true
          priorityClassNames: {mon: system-node-critical, osd: system-node-critical, mgr: system-cluster-critical}
          resources:
            mon: {requests: {cpu: 500m, memory: 1Gi}}
            mgr: {requests: {cpu: 250m, memory: 512Mi}}
            osd:
              requests: {cpu: 500m, memory: {$setting: osd_memory}}
              limits: {memory: {$setting: osd_memory}}
          # Kernels before 7.0 cannot mount volumes with the newer key type.
          security: {cephx: {csi: {keyType: aes}}}
          healthCheck:
            # The gates read this status, which is up to a minute old by default.
            daemonHealth: {status: {interval: 15s}}
            # The key type above causes these warnings. Ceph would otherwise never report HEALTH_OK.
            muteHealthWarning:
              AUTH_INSECURE_CLIENT_KEY_TYPE: {policy: mute}
              AUTH_INSECURE_KEYS_ALLOWED: {policy: mute}
              AUTH_INSECURE_KEYS_CREATABLE: {policy: mute}
              AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE: {policy: mute}
    wait:
      - name: Rook has created the Ceph cluster
        path: /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephclusters/rook-ceph
        expect: status.phase == 'Ready'
        show: "[status.phase, status.message]"
        hint: "Read the operator's log: kubectl -n rook-ceph logs deployment/rook-ceph-operator"

  - name: Block storage
    when: "!fuse"
    objects:
      - apiVersion: ceph.rook.io/v1
        kind: CephBlockPool
        metadata: {name: block}
        spec: &three_copies
          failureDomain: {$setting: failure_domain}
          replicated: {size: 3, requireSafeReplicaSize: true}
      - apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata:
          name: ceph-block
          annotations: {storageclass.kubernetes.io/is-default-class: {$setting: to_string(default_class)}}
        provisioner: rook-ceph.rbd.csi.ceph.com
        allowVolumeExpansion: true
        reclaimPolicy: Delete
        parameters:
          clusterID: rook-ceph
          pool: block
          imageFormat: "2"
          imageFeatures: layering
          csi.storage.k8s.io/fstype: ext4
          csi.storage.k8s.io/provisioner-secret-name: rook-csi-rbd-provisioner
          csi.storage.k8s.io/provisioner-secret-namespace: rook-ceph
          csi.storage.k8s.io/controller-expand-secret-name: rook-csi-rbd-provisioner
          csi.storage.k8s.io/controller-expand-secret-namespace: rook-ceph
          csi.storage.k8s.io/controller-publish-secret-name: rook-csi-rbd-provisioner
          csi.storage.k8s.io/controller-publish-secret-namespace: rook-ceph
          csi.storage.k8s.io/node-stage-secret-name: rook-csi-rbd-node
          csi.storage.k8s.io/node-stage-secret-namespace: rook-ceph
    wait:
      - name: The block pool is ready
        path: /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephblockpools/block
        expect: status.phase == 'Ready'
        show: status.phase
        hint: "Check that Rook accepted the disks: kubectl -n rook-ceph logs -l app=rook-ceph-osd-prepare"

  - name: File storage
    when: filesystem
    objects:
      - apiVersion: ceph.rook.io/v1
        kind: CephFilesystem
        metadata: {name: shared}
        spec:
          metadataPool: *three_copies
          dataPools:
            - {name: data, failureDomain: {$setting: failure_domain}, replicated: {size: 3, requireSafeReplicaSize: true}}
          preserveFilesystemOnDelete: true
          metadataServer:
            activeCount: 1
            activeStandby: true
            priorityClassName: system-cluster-critical
            resources: {requests: {cpu: 250m, memory: 1Gi}}
            placement:
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: rook-ceph-mds}}}
      - apiVersion: ceph.rook.io/v1
        kind: CephFilesystemSubVolumeGroup
        metadata: {name: shared-csi}
        spec: {name: csi, filesystemName: shared, pinning: {distributed: 1}}
      - apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata:
          name: ceph-filesystem
          annotations: {$setting: "fuse && {\"storageclass.kubernetes.io/is-default-class\": to_string(default_class)} || `null`"}
        provisioner: rook-ceph.cephfs.csi.ceph.com
        allowVolumeExpansion: true
        reclaimPolicy: Delete
        parameters:
          clusterID: rook-ceph
          fsName: shared
          pool: shared-data
          mounter: {$setting: "fuse && 'fuse' || `null`"}
          csi.storage.k8s.io/provisioner-secret-name: rook-csi-cephfs-provisioner
          csi.storage.k8s.io/provisioner-secret-namespace: rook-ceph
          csi.storage.k8s.io/controller-expand-secret-name: rook-csi-cephfs-provisioner
          csi.storage.k8s.io/controller-expand-secret-namespace: rook-ceph
          csi.storage.k8s.io/controller-publish-secret-name: rook-csi-cephfs-provisioner
          csi.storage.k8s.io/controller-publish-secret-namespace: rook-ceph
          csi.storage.k8s.io/node-stage-secret-name: rook-csi-cephfs-node
          csi.storage.k8s.io/node-stage-secret-namespace: rook-ceph
    wait:
      - name: The file system is ready
        path: /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephfilesystems/shared
        expect: status.phase == 'Ready'
        show: status.phase
        hint: "Read the operator's log: kubectl -n rook-ceph logs deployment/rook-ceph-operator"

replicated: [ceph-csi-controller-manager]
# Deleting one of these deletes data.
keep: [CephCluster, CephBlockPool, CephFilesystem, CephFilesystemSubVolumeGroup]

health:
  # The listed warnings can last for weeks and do not reduce redundancy. Muted warnings stay in the details.
  - &ceph_is_healthy
    name: Ceph is healthy
    path: /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephclusters/rook-ceph
    expect: >-
      status.ceph.health == 'HEALTH_OK' || (status.ceph.health == 'HEALTH_WARN' && status.ceph.details
      && !(keys(status.ceph.details)[?!starts_with(@, 'AUTH_INSECURE_') && !contains(
      ['RECENT_CRASH', 'RECENT_MGR_MODULE_CRASH', 'PG_NOT_SCRUBBED', 'PG_NOT_DEEP_SCRUBBED',
      'MON_DISK_LOW', 'BLUESTORE_SLOW_OP_ALERT'], @)]))
    show: "[status.ceph.health || 'no status', status.ceph.details.*.message][]"
    hint: >-
      Degraded data recovers once its OSDs are up. Other problems, such as a full disk or a failed module, need a repair.
      For details, run: kubectl -n rook-ceph describe cephcluster rook-ceph

gates:
  - *ceph_is_healthy
  # Only the operator updates the status above. Without it, an old HEALTH_OK would stay there.
  - name: Rook's operator is running
    path: /apis/apps/v1/namespaces/rook-ceph/deployments/rook-ceph-operator
    expect: (status.readyReplicas || `0`) > `0`
    hint: "Find out why it is down: kubectl -n rook-ceph describe pods -l app=rook-ceph-operator"
  # The operator has no readiness probe, so it also counts as ready while it starts or hangs.
  - name: Rook has checked Ceph in the last two minutes
    path: /apis/ceph.rook.io/v1/namespaces/rook-ceph/cephclusters/rook-ceph
    expect: hours_since(status.ceph.lastChecked) < `0.034`
    show: status.ceph.lastChecked
    hint: "Check the controller's clock, and read the operator's log: kubectl -n rook-ceph logs deployment/rook-ceph-operator"
  - name: All Ceph monitors and OSDs are ready
    path: /apis/apps/v1/namespaces/rook-ceph/deployments
    expect: >-
      !(items[?contains(['rook-ceph-mon', 'rook-ceph-osd'], metadata.labels.app) && (status.readyReplicas || `0`) < spec.replicas])
    show: >-
      items[?contains(['rook-ceph-mon', 'rook-ceph-osd'], metadata.labels.app) && (status.readyReplicas || `0`) < spec.replicas].metadata.name
    hint: Bring their nodes back and uncordon them. If a disk or node is permanently lost, remove its OSDs from Ceph

removable:
  - name: No volume is stored in Ceph
    path: /api/v1/persistentvolumes
    expect: "!(items[?starts_with(spec.csi.driver || '', 'rook-ceph.')])"
    show: "items[?starts_with(spec.csi.driver || '', 'rook-ceph.')].metadata.name"
    hint: Move the data elsewhere, then delete these volumes and their claims
  - name: The Ceph cluster has been deleted
    path: /apis/ceph.rook.io/v1/cephclusters
    optional: true
    expect: "!items"
    show: items[].metadata.name
    hint: >-
      Delete it yourself, because this destroys its data:
      kubectl -n rook-ceph delete cephfilesystemsubvolumegroups,cephfilesystems,cephblockpools,cephclusters,clientprofiles,cephconnections --all

proofs:
  - {type: volume, storage_class: ceph-block, when: "!fuse"}
  - {type: volume, storage_class: ceph-filesystem, shared: true, when: filesystem}
  # Rook skips a disk that is missing or not empty, and only logs that.
  - type: objects
    name: Ceph uses every disk
    expect:
      - name: Each device in the setting nodes has an OSD
        path: /apis/apps/v1/namespaces/rook-ceph/deployments?labelSelector=app=rook-ceph-osd
        expect: {$setting: "join('', ['length(items) >= `', to_string(length(nodes[].devices[])), '`'])"}
        show: items[].metadata.name
        hint: "Find the disks that Rook skipped: kubectl -n rook-ceph logs -l app=rook-ceph-osd-prepare --tail=-1"

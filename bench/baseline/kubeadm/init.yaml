---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint:
  advertiseAddress: "@ADDRESS@"
  bindPort: 6443
certificateKey: "@CERTIFICATE_KEY@"
bootstrapTokens:
  - token: "@TOKEN@"
    ttl: 15m0s
nodeRegistration:
  name: "@NAME@"
  criSocket: unix:///run/containerd/containerd.sock
  imagePullPolicy: IfNotPresent
  ignorePreflightErrors: [SystemVerification]
  kubeletExtraArgs:
    - name: node-ip
      value: "@ADDRESS@"
    - name: node-labels
      value: topology.kubernetes.io/zone=@ZONE@
  taints:
    - key: node-role.kubernetes.io/control-plane
      effect: NoSchedule
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: kubernetes
kubernetesVersion: v@KUBE_VERSION@
controlPlaneEndpoint: "@VIP@:6443"
imageRepository: registry.k8s.io
encryptionAlgorithm: ECDSA-P256
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/12
  dnsDomain: cluster.local
apiServer:
  certSANs: ["@VIP@", localhost, 127.0.0.1]
  extraArgs:
    - {name: audit-log-maxage, value: "30"}
    - {name: audit-log-maxbackup, value: "10"}
    - {name: audit-log-maxsize, value: "100"}
    - {name: audit-log-path, value: /var/log/kubernetes/audit/audit.log}
    - {name: audit-policy-file, value: /etc/kubernetes/audit/policy.yaml}
    - {name: default-not-ready-toleration-seconds, value: "45"}
    - {name: default-unreachable-toleration-seconds, value: "45"}
    - {name: encryption-provider-config, value: /etc/kubernetes/encryption/config.yaml}
    - {name: profiling, value: "false"}
    - {name: shutdown-watch-termination-grace-period, value: "3s"}
  extraVolumes:
    - name: audit-policy
      hostPath: /etc/kubernetes/audit/policy.yaml
      mountPath: /etc/kubernetes/audit/policy.yaml
      readOnly: true
      pathType: File
    - name: audit-log
      hostPath: /var/log/kubernetes/audit
      mountPath: /var/log/kubernetes/audit
      readOnly: false
      pathType: DirectoryOrCreate
    - name: encryption
      hostPath: /etc/kubernetes/encryption/config.yaml
      mountPath: /etc/kubernetes/encryption/config.yaml
      readOnly: true
      pathType: File
controllerManager:
  extraArgs:
    - {name: profiling, value: "false"}
scheduler:
  extraArgs:
    - {name: profiling, value: "false"}
etcd:
  local:
    dataDir: /var/lib/etcd
    imageTag: "@ETCD_VERSION@-0"
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
readOnlyPort: 0
rotateCertificates: true
failCgroupV1: false
failSwapOn: false
evictionHard:
  memory.available: 100Mi
  nodefs.available: 1Gi
  imagefs.available: 1Gi
imageGCHighThresholdPercent: 100
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clusterCIDR: 10.244.0.0/16
conntrack:
  maxPerCore: 0
  min: 0

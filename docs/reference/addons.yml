---
# Notes that docs/addon-catalog.md adds to the facts in each add-on's file.
#   pitfalls  what an operator should know before installing it
metallb:
  pitfalls:
    - >-
      It uses layer 2 mode: one node receives all traffic for an address, and open connections break when the address moves.
      Most clouds and hypervisors with IP filters block this. BGP is untested.
    - Preflight refuses a range that contains `kube_vip`, a host's address or a cluster CIDR. Keep the range out of DHCP yourself.
    - The controller has one replica. While it is down, existing addresses work, but new Services get none.
traefik:
  pitfalls:
    - Without `address`, a rebuilt cluster may get another address.
    - HTTP is not redirected to HTTPS. Every Ingress is served on both ports.
    - Routes from every namespace can attach to the Gateway and claim any host name.
    - Traefik retries a request on another pod only if none of it was sent. Raise `dial_timeout` if nodes are far apart.
    - The add-on defines its own objects instead of using Traefik's chart, so change it with `args` or `patches`, not `values`.
gateway-api:
  pitfalls:
    - It installs the standard channel, without experimental resources such as TCPRoute.
local-path:
  pitfalls:
    - >-
      **A volume exists on one node only.** Its pod cannot move, so it is down while that node is drained or down. If the disk
      fails, the data is lost.
    - A claim stays Pending until a pod uses it. Deleting the claim deletes its data.
    - If a volume fills the kubelet's file system, the kubelet evicts pods.
velero:
  pitfalls:
    - >-
      It copies the files of volumes that running pods mount. It skips `hostPath` volumes, and takes no snapshots, so databases
      need a backup hook.
    - >-
      **Kubernetes objects, including Secrets, are not encrypted in the bucket.** `repository_password` covers only volume data.
      Restrict access to the bucket, and enable its encryption.
    - Only one running cluster may use a bucket and prefix, because each deletes the backups that have expired.
    - Before `remove_addon`, run `velero restore delete --all`, because only Velero can clear their finalizers. Backups stay in the bucket.
    - It does not replace [etcd backups](backups.md), which also contain the cluster's keys.
gatekeeper:
  pitfalls:
    - Policies fail open. While all webhook pods are down, privileged pods are admitted, and the audit reports them later.
    - "No policy applies in `kube-system`, `kube-node-lease` and `kube-flannel`, so that the cluster can start without Gatekeeper."
    - >-
      The policy checks only `privileged`, not host paths, host namespaces or capabilities. Use Pod Security Admission for those.
    - >-
      On a cluster with workloads, start with `privileged_pods: dryrun`. Running pods are not affected, but a denied pod does not
      return after a drain. `site` names the privileged DaemonSets that the policy would deny.
    - >-
      With `kube_cni: none` or `manifest`, as on adopted clusters, the usual namespaces of pod networks are exempt: `kube-flannel`,
      `calico-system`, `calico-apiserver`, `tigera-operator`, `cilium` and `cilium-system`. Add any other to `exempt_namespaces`.
argo-rollouts:
  pitfalls:
    - A Rollout that never becomes ready is aborted only if it sets `progressDeadlineAbort`.
    - Analyses need a metrics source, such as a [Prometheus for workloads](addon-recipes.md#prometheus-for-workloads).
    - Traffic routing through Traefik or Gateway API is untested. Without it, the canary's share follows the number of pods.
kube-network-policies:
  pitfalls:
    - >-
      **Existing NetworkPolicies take effect at once,** also on open connections. Review them first with
      `kubectl get networkpolicies -A`.
    - >-
      **A node enforces nothing while its agent is down,** for example during an update. The agent decides in user space about the
      first packet of each connection that a policy covers.
    - Do not combine it with Cilium or Calico, which enforce NetworkPolicies themselves.
    - Connections that root opens on a pod's own node, such as the kubelet's probes, are always allowed.
    - After `remove_addon`, its nftables table remains until the next reboot, and blocks nothing.
metrics-server:
  description: CPU and memory of nodes and pods, for `kubectl top` and HorizontalPodAutoscalers.
  pitfalls:
    - >-
      It verifies each kubelet's certificate, so preflight refuses it without
      [`kube_kubelet_serving_certificates: true`](certificates.md#kubelet-serving-certificates). On a running cluster, set that and
      run `rolling_restart` first.
    - >-
      On a test cluster, you can skip the verification with `args: [--kubelet-insecure-tls]`. An attacker on the network could then
      forge metrics.
rook-ceph:
  pitfalls:
    - Block volumes and kernel mounts are untested.
    - "**Ceph overwrites the disks that you name.** Use paths in `/dev/disk/by-id`, because names like `/dev/sdb` can change at boot."
    - Taking a disk or node out of `nodes` does not move its data. Remove its OSDs as Rook's documentation describes.
    - Each drain [waits until Ceph is healthy](drains.md#add-on-gates), which can take hours.
    - With `fuse`, a read has [hung after the loss of a node](test-status.md#known-failures).
    - With `fuse`, mounts break when the node's CSI pod restarts, as in an update of this add-on. Restart the pods that use them.
    - Before `remove_addon`, delete the volumes and then the CephCluster yourself. No playbook wipes the disks or `/var/lib/rook`.
    - "`remove_addon` leaves the CSIDriver objects that the operator has created. Delete them with kubectl."
cert-manager:
  pitfalls:
    - HTTP-01 challenges need port 80 to be reachable from the ACME server, and cannot issue wildcard certificates.
    - Try the ACME server's staging URL first, because the production server has rate limits.
    - "No alert reports a renewal that fails. Monitor your hosts' certificates, or check `kubectl get certificates -A`."
    - The controller reads `config` only at startup. After you change it in `values`, restart the Deployment `cert-manager`.
fluent-bit:
  pitfalls:
    - Start from the [example for OpenSearch](logs.md), because an output's defaults can lose records.
    - "`outputs` is stored in a ConfigMap. Put passwords in `secrets`."
    - "`remove_addon` keeps the read positions and the unsent logs in `/var/lib/fluent-bit`."
    - The proof checks that one pod has delivered records since it started. It does not notice a later outage of the log store.
kyverno:
  pitfalls:
    - It exempts the same namespaces of pod networks as [gatekeeper](#gatekeeper).
    - It installs no policies. No policy applies to Nodes and CertificateSigningRequests, which a cold start needs.
    - >-
      The chart's migration hook does not run. If Kyverno's release notes remove a stored API version, run `kyverno migrate` before
      you update.
    - >-
      Policies fail closed. While Kyverno is down, the requests that they match are rejected, except in the exempt namespaces. See
      [cold starts](drains.md#webhooks-that-can-block-a-cold-start).
falco:
  pitfalls:
    - It uses the driver and the rules in its image, and downloads no rule updates.
    - Its pods mount containerd's socket. Restart them after containerd restarts, or events can lack container names.
    - "`http_output` is stored in a ConfigMap."
    - The proof checks that Falco runs, but triggers no rule.
nvidia-device-plugin:
  pitfalls:
    - Install the driver and the container toolkit yourself, and [add the runtime to containerd](configuration.md#other-runtimes).
    - "Pods need `runtimeClassName: nvidia`. To change `runtime`, delete that RuntimeClass first."
prometheus-adapter:
  pitfalls:
    - It needs a [Prometheus for workloads](addon-recipes.md#prometheus-for-workloads).
    - Upstream's last release is from May 2024, and it plans to deprecate the adapter in favor of KEDA.
    - While its API is down, no namespace can finish deleting.
opencost:
  pitfalls:
    - >-
      It needs a [Prometheus for workloads](addon-recipes.md#prometheus-for-workloads) that scrapes cAdvisor and port 9003 of the
      OpenCost pods. Costs appear only after several minutes.
    - Prices are per month, and must be in quotes.
    - Its API and web UI have no authentication, and every pod can reach them.
chaos-mesh:
  pitfalls:
    - Its daemon is privileged on every node that it runs on. Anyone who can create experiments can disrupt the annotated namespaces.
    - The dashboard is not installed. To test the loss of a worker or a control plane node, use a [drill](drills.md).

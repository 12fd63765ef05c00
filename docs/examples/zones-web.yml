---
# A web server that survives a zone failure and serves clients from their own zone.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app: web}
spec:
  replicas: 6
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      topologySpreadConstraints:
        # Pod counts differ by at most one between zones.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          # Ignore zones without a schedulable node, such as failed zones and zones with only control plane nodes.
          # Otherwise replacement pods would stay Pending until the zone returns.
          nodeTaintsPolicy: Honor
          # Ignore pods from the previous revision.
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {app: web}
        # Prefer different nodes within a zone.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {app: web}
      # Replace pods 30 seconds after their node stops responding, whatever the cluster's default is.
      tolerations:
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      containers:
        - name: web
          image: registry.k8s.io/e2e-test-images/agnhost:2.66.1
          # Keep serving for 5 seconds during termination, until all nodes have removed the endpoint.
          args: [netexec, --http-port=8080, --delay-shutdown=5]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 2
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {app: web}
  # Prefer pods in the client's zone, and fall back to other zones.
  trafficDistribution: PreferSameZone
  ports:
    - port: 80
      targetPort: 8080
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
spec:
  # At most one zone's worth of pods can be evicted at a time.
  maxUnavailable: 2
  selector:
    matchLabels: {app: web}

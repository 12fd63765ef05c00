---
# A stateful application: it stores uploaded files on a volume and serves them. It has no authentication.
apiVersion: v1
kind: Namespace
metadata:
  name: store
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
# Without a storageClassName, the claim gets the default class.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: store, namespace: store}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: store, namespace: store}
spec:
  # Only one node at a time can mount a ReadWriteOnce volume.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: store}
  template:
    metadata:
      labels: {app: store}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        # A new volume belongs to root.
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: writer
          image: registry.k8s.io/e2e-test-images/agnhost:2.66.1
          args: [netexec, --http-port=8080, --udp-port=-1]
          readinessProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /uploads}
        - name: reader
          image: registry.k8s.io/e2e-test-images/agnhost:2.66.1
          args: [test-webserver, --port=8081]
          readinessProbe:
            tcpSocket: {port: 8081}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /uploads}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: store}
---
apiVersion: v1
kind: Service
metadata: {name: store, namespace: store}
spec:
  selector: {app: store}
  ports:
    - {name: writer, port: 8080}
    - {name: reader, port: 8081}
---
# Without an ingressClassName, the Ingress gets the default class.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: store
  namespace: store
  # cert-manager stores a certificate for the hosts under tls in the Secret, and renews it.
  annotations: {cert-manager.io/cluster-issuer: acme}
spec:
  tls:
    - {hosts: [store.apps.example.com], secretName: store-tls}
  rules:
    - host: store.apps.example.com
      http:
        # Never route / to this test image: it also has an endpoint that runs shell commands.
        paths:
          - path: /hostname
            pathType: Exact
            backend:
              service: {name: store, port: {number: 8080}}
          - path: /upload
            pathType: Exact
            backend:
              service: {name: store, port: {number: 8080}}
          - path: /uploads/
            pathType: Prefix
            backend:
              service: {name: store, port: {number: 8081}}

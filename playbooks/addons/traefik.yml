---
name: traefik
version: 3.7.13
description: An ingress controller on every worker, for Ingress and Gateway API, behind a load balancer address or on host ports.
namespace: traefik
namespace_labels:
  # Even baseline forbids host ports. The pods meet restricted in every other respect.
  pod-security.kubernetes.io/enforce: {$setting: "host_ports && 'privileged' || 'restricted'"}
kubernetes: {oldest: "1.34", tested: "1.37"}
requires:
  - name: load-balancer
    when: "!host_ports"
    alternative: "Without spare addresses, use the nodes' own: {name: traefik, settings: {host_ports: true}}"
after: [gateway-api]
provides: [ingress]

settings:
  host_ports:
    type: boolean
    default: false
    description: Whether to serve ports 80 and 443 on the nodes' own addresses, without a load balancer.
  address:
    type: string
    format: address
    description: The address to request from MetalLB. Set it if DNS records point to it. The default is any free address.
  service_annotations:
    type: mapping
    default: {}
    description: Annotations for the Service, for example for another load balancer.
  tls_cert:
    type: string
    pattern: '(?s)\s*-----BEGIN CERTIFICATE-----.*'
    description: >-
      The PEM certificate chain for hosts without a dedicated certificate. Without it, Traefik serves a self-signed
      certificate, and the Gateway has no HTTPS listener.
  tls_key:
    type: string
    secret: true
    pattern: '(?s).*-----BEGIN (RSA |EC )?PRIVATE KEY-----.*'
    description: The unencrypted PEM private key of tls_cert.
  default_class:
    type: boolean
    default: true
    description: Whether traefik is the default IngressClass.
  gateway_api:
    type: boolean
    default: {$cluster: "contains(addons, 'gateway-api')"}
    description: >-
      Whether to serve Gateway API and create the Gateway traefik/traefik. The default is true if gateway-api is listed or installed.
  crds:
    type: boolean
    default: false
    description: Whether to install and serve Traefik's own resources, such as Middleware and IngressRoute.
  access_log:
    type: boolean
    default: false
    description: Whether to log every request.
  dial_timeout:
    type: string
    format: duration
    default: 500ms
    description: How long to wait for a connection to a pod before trying another one.
checks:
  - {expect: "!tls_cert == !tls_key", message: "Set both tls_cert and tls_key, or neither"}
  - {expect: "!(host_ports && address)", message: "Remove address, because host_ports uses the nodes' own addresses"}

images:
  docker.io/library/traefik:v3.7.13: null
ports:
  - {port: 80, protocol: tcp, from: anywhere, purpose: HTTP to Traefik}
  - {port: 443, protocol: tcp, from: anywhere, purpose: HTTPS to Traefik}

steps:
  - name: Traefik's CRDs
    when: crds
    manifest: https://raw.githubusercontent.com/traefik/traefik/v3.7.13/docs/content/reference/dynamic-configuration/kubernetes-crd-definition-v1.yml
    sha256: 1d5e8558803804562238b0d4a57174aadd6d87c36e3c4c55199ebcc356a9406c

  - name: Default certificate
    when: tls_cert
    objects:
      - apiVersion: v1
        kind: Secret
        metadata: {name: traefik-default-certificate}
        type: kubernetes.io/tls
        stringData:
          tls.crt: {$setting: tls_cert}
          tls.key: {$setting: tls_key}
          # Traefik reloads a configuration file that changes, but not the files that it names.
          tls.yml:
            $setting: "to_string({tls: {stores: {default: {defaultCertificate: {certFile: tls_cert, keyFile: tls_key}}}}})"

  - name: Traefik
    objects:
      - {apiVersion: v1, kind: ServiceAccount, metadata: {name: traefik}}
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: traefik}
        rules:
          - {apiGroups: [""], resources: [configmaps, namespaces, nodes, secrets, services], verbs: [get, list, watch]}
          - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
          - {apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses], verbs: [get, list, watch]}
          - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
          - {apiGroups: [gateway.networking.k8s.io, traefik.io], resources: ["*"], verbs: [get, list, watch]}
          - {apiGroups: [gateway.networking.k8s.io], resources: ["*/status"], verbs: [update]}
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: traefik}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik}
        subjects: [{kind: ServiceAccount, name: traefik, namespace: traefik}]
      - apiVersion: networking.k8s.io/v1
        kind: IngressClass
        metadata:
          name: traefik
          annotations: {ingressclass.kubernetes.io/is-default-class: {$setting: to_string(default_class)}}
        spec: {controller: traefik.io/ingress-controller}
      # The pods of a dead node remain endpoints for almost a minute. A request is retried only if none of it was sent,
      # which is safe for every method. Concurrent requests share the round robin, so one can hit a dead pod repeatedly.
      - apiVersion: v1
        kind: ConfigMap
        metadata: {name: traefik}
        data:
          retry.yml: |
            http:
              middlewares:
                retry:
                  retry: {attempts: 8}
      - apiVersion: v1
        kind: Service
        metadata:
          name: traefik
          annotations:
            $setting: 'merge(address && {"metallb.io/loadBalancerIPs": address} || `{}`, service_annotations) || null'
        spec:
          type: LoadBalancer
          # This preserves client addresses, and only nodes with a ready Traefik pod announce the address.
          externalTrafficPolicy: Local
          selector: {app.kubernetes.io/name: traefik}
          ports:
            - {name: web, port: 80, targetPort: web}
            - {name: websecure, port: 443, targetPort: websecure}
      - apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: traefik}
        spec:
          selector: {matchLabels: {app.kubernetes.io/name: traefik}}
          minReadySeconds: 5
          updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
          template:
            metadata:
              labels: {app.kubernetes.io/name: traefik}
              annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9100"}
            spec:
              serviceAccountName: traefik
              priorityClassName: system-cluster-critical
              nodeSelector: {kubernetes.io/os: linux}
              terminationGracePeriodSeconds: 60
              securityContext:
                runAsNonRoot: true
                runAsUser: 65532
                runAsGroup: 65532
                seccompProfile: {type: RuntimeDefault}
                # A Gateway's listeners must use the ports of the entry points, and users expect 80 and 443.
                sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
              containers:
                - name: traefik
                  image: docker.io/library/traefik:v3.7.13
                  args:
                    - --global.checkNewVersion=false
                    - --global.sendAnonymousUsage=false
                    - --log.level=INFO
                    - {$setting: "access_log && '--accessLog=true' || null"}
                    - --ping=true
                    - --metrics.prometheus.entryPoint=metrics
                    - --entryPoints.traefik.address=:8080
                    - --entryPoints.metrics.address=:9100
                    - --entryPoints.web.address=:80
                    - --entryPoints.web.asDefault=true
                    - --entryPoints.web.http.middlewares=retry@file
                    - --entryPoints.websecure.address=:443
                    - --entryPoints.websecure.asDefault=true
                    - --entryPoints.websecure.http.middlewares=retry@file
                    - --entryPoints.websecure.http.tls=true
                    # After SIGTERM, accept requests until traffic has moved away, then let the last ones finish.
                    - --entryPoints.web.transport.lifeCycle.requestAcceptGraceTimeout=10s
                    - --entryPoints.web.transport.lifeCycle.graceTimeOut=45s
                    - --entryPoints.websecure.transport.lifeCycle.requestAcceptGraceTimeout=10s
                    - --entryPoints.websecure.transport.lifeCycle.graceTimeOut=45s
                    - {$setting: "join('=', ['--serversTransport.forwardingTimeouts.dialTimeout', dial_timeout])"}
                    - --providers.providersThrottleDuration=500ms
                    - --providers.file.directory=/etc/traefik/dynamic
                    - --providers.kubernetesIngress.ingressEndpoint.publishedService=traefik/traefik
                    - --providers.kubernetesIngress.allowEmptyServices=true
                    - {$setting: "crds && '--providers.kubernetesCRD.allowEmptyServices=true' || null"}
                    - {$setting: "gateway_api && '--providers.kubernetesGateway.statusAddress.service.name=traefik' || null"}
                    - {$setting: "gateway_api && '--providers.kubernetesGateway.statusAddress.service.namespace=traefik' || null"}
                  ports:
                    - {name: web, containerPort: 80}
                    - {name: websecure, containerPort: 443}
                    - {name: traefik, containerPort: 8080}
                    - {name: metrics, containerPort: 9100}
                  # /ping succeeds before the routes are loaded, hence the delay.
                  readinessProbe:
                    httpGet: {path: /ping, port: traefik}
                    initialDelaySeconds: 5
                    periodSeconds: 2
                    timeoutSeconds: 2
                  livenessProbe:
                    httpGet: {path: /ping, port: traefik}
                    initialDelaySeconds: 10
                    timeoutSeconds: 5
                    failureThreshold: 6
                  resources: {requests: {cpu: 100m, memory: 128Mi}}
                  securityContext:
                    allowPrivilegeEscalation: false
                    capabilities: {drop: [ALL]}
                    readOnlyRootFilesystem: true
                  volumeMounts:
                    - {name: dynamic, mountPath: /etc/traefik/dynamic, readOnly: true}
              volumes:
                - name: dynamic
                  projected:
                    sources:
                      - configMap: {name: traefik}
                      - secret: {name: traefik-default-certificate, optional: true, items: [{key: tls.yml, path: tls.yml}]}
    patches:
      - when: host_ports
        kind: Service
        merge: {spec: {type: ClusterIP, externalTrafficPolicy: null}}
      - when: host_ports
        kind: DaemonSet
        merge:
          spec:
            # A second pod could not be scheduled while the old one has the ports.
            updateStrategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
            template:
              spec:
                containers:
                  - name: traefik
                    ports:
                      - {name: web, containerPort: 80, hostPort: 80}
                      - {name: websecure, containerPort: 443, hostPort: 443}
                      - {name: traefik, containerPort: 8080}
                      - {name: metrics, containerPort: 9100}
      # The health check for external load balancers, many of which cannot send a host name. It fails from SIGTERM on,
      # while Traefik still accepts requests. Its path is not /ping, which applications use.
      - when: host_ports
        kind: ConfigMap
        merge:
          data:
            ping.yml: |
              http:
                routers:
                  ping: {rule: "Path(`/traefik-ping`)", service: ping@internal, priority: 1000000}

  - name: Gateway
    when: gateway_api
    objects:
      - apiVersion: gateway.networking.k8s.io/v1
        kind: GatewayClass
        metadata: {name: traefik}
        spec: {controllerName: traefik.io/gateway-controller}
      - apiVersion: gateway.networking.k8s.io/v1
        kind: Gateway
        metadata: {name: traefik}
        spec:
          gatewayClassName: traefik
          listeners:
            - {name: web, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}
            - $setting: >-
                tls_cert && {name: 'websecure', protocol: 'HTTPS', port: `443`, allowedRoutes: {namespaces: {from: 'All'}},
                tls: {certificateRefs: [{name: 'traefik-default-certificate'}]}} || null

health:
  - name: Traefik's Service has an address
    when: "!host_ports"
    path: /api/v1/namespaces/traefik/services/traefik
    expect: status.loadBalancer.ingress
    hint: "Check that the address is free and in the load balancer's pool: kubectl -n traefik describe service traefik"
  - name: Traefik serves on at least one node
    when: host_ports
    path: /apis/apps/v1/namespaces/traefik/daemonsets/traefik
    expect: status.numberReady > `0`
    hint: "Check that a node can run it, and that no other pod has its ports: kubectl -n traefik describe daemonset,pods"
  - name: The Gateway traefik/traefik is programmed
    when: gateway_api
    path: /apis/gateway.networking.k8s.io/v1/namespaces/traefik/gateways/traefik
    expect: "status.conditions[?type == 'Programmed' && status == 'True']"
    show: "status.conditions[?status != 'True'].message"
    hint: "Read Traefik's log: kubectl -n traefik logs daemonset/traefik"
removable:
  - name: No Ingress uses Traefik
    path: /apis/networking.k8s.io/v1/ingresses
    expect: "!(items[?(spec.ingressClassName || metadata.annotations.\"kubernetes.io/ingress.class\" || 'traefik') == 'traefik'])"
    show: >-
      items[?(spec.ingressClassName || metadata.annotations."kubernetes.io/ingress.class" || 'traefik') == 'traefik']
      .join('/', [metadata.namespace, metadata.name])
    hint: Delete these Ingresses, or move them to another class
  - name: No HTTPRoute uses Traefik
    path: /apis/gateway.networking.k8s.io/v1/httproutes
    optional: true
    expect: "!(items[?status.parents[?controllerName == 'traefik.io/gateway-controller']])"
    show: "items[?status.parents[?controllerName == 'traefik.io/gateway-controller']].join('/', [metadata.namespace, metadata.name])"
    hint: Delete these routes, or move them to another Gateway
  - name: No GRPCRoute uses Traefik
    path: /apis/gateway.networking.k8s.io/v1/grpcroutes
    optional: true
    expect: "!(items[?status.parents[?controllerName == 'traefik.io/gateway-controller']])"
    show: "items[?status.parents[?controllerName == 'traefik.io/gateway-controller']].join('/', [metadata.namespace, metadata.name])"
    hint: Delete these routes, or move them to another Gateway
  - name: No other Gateway has the class traefik
    path: /apis/gateway.networking.k8s.io/v1/gateways?labelSelector=!quorum.kubeadm/addon
    optional: true
    expect: "!(items[?spec.gatewayClassName == 'traefik'])"
    show: "items[?spec.gatewayClassName == 'traefik'].join('/', [metadata.namespace, metadata.name])"
    hint: Delete these Gateways, or move them to another class
proofs:
  - type: http
    service: traefik/traefik
    ingress_class: traefik
    gateway: {$setting: "gateway_api && 'traefik/traefik' || null"}
    tls: true

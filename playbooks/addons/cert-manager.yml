---
name: cert-manager
version: 1.21.1
description: Issues and renews TLS certificates, for example from Let's Encrypt.
namespace: cert-manager
# Upstream's range ends at 1.36. The lab has also run this release on 1.37.
kubernetes: {oldest: "1.33", tested: "1.36", newest: "1.37"}
sequential_upgrades: true
after: [gateway-api]

settings:
  acme_email:
    type: string
    pattern: '[^@\s]+@[^@\s]+'
    description: If set, the ClusterIssuer acme is created with this account. It solves HTTP-01 challenges through an Ingress.
  acme_server:
    type: string
    format: url
    default: https://acme-v02.api.letsencrypt.org/directory
    description: The directory URL of the ACME server.
  acme_ca:
    type: string
    pattern: '(?s)(?!.*PRIVATE KEY).*-----BEGIN CERTIFICATE-----.*'
    description: The PEM certificates that verify a private ACME server's HTTPS endpoint. The default is the public CAs.
  acme_eab_key_id:
    type: string
    description: The key ID, if the ACME server requires an external account binding (EAB).
  acme_eab_key:
    type: string
    secret: true
    pattern: '[A-Za-z0-9_-]+'
    description: The HMAC key of acme_eab_key_id, in base64url without trailing `=`.
  acme_nameservers:
    type: list
    pattern: '([0-9.]+|\[[0-9A-Fa-f:]+\]):[0-9]+'
    description: >-
      The DNS servers, as ADDRESS:PORT, for the request that cert-manager sends to each HTTP-01 challenge before the ACME server
      does. Set them if the cluster's DNS resolves your hosts differently.
  acme_ingress_class:
    type: string
    format: name
    default: traefik
    description: The IngressClass that the ACME server reaches on port 80.
  gateway_api:
    type: boolean
    default: {$cluster: "contains(addons, 'gateway-api')"}
    description: >-
      Whether to issue certificates for Gateways, which needs the Gateway API. The default is true if gateway-api is listed or installed.
checks:
  - {expect: "!acme_eab_key_id == !acme_eab_key", message: "Set both acme_eab_key_id and acme_eab_key, or neither"}
  - {expect: "acme_email || !(acme_ca || acme_eab_key)", message: "Set acme_email, because no issuer is created without it"}

# The controller starts the solver for each HTTP-01 challenge.
images:
  quay.io/jetstack/cert-manager-controller:v1.21.1: null
  quay.io/jetstack/cert-manager-webhook:v1.21.1: null
  quay.io/jetstack/cert-manager-cainjector:v1.21.1: null
  quay.io/jetstack/cert-manager-acmesolver:v1.21.1: null

steps:
  - name: cert-manager
    chart: https://charts.jetstack.io/charts/cert-manager-v1.21.1.tgz
    sha256: c27101f3f3e2349fb4a9e704316105bf7b52ad73b8c8257d3498ef7f2f6a4adc
    values:
      crds: {enabled: true}
      global: {priorityClassName: system-cluster-critical, leaderElection: {namespace: cert-manager}}
      config:
        apiVersion: controller.config.cert-manager.io/v1alpha1
        kind: ControllerConfiguration
        gatewayAPI: {enabled: {$setting: gateway_api}}
        acmeHTTP01Config: {$setting: "acme_nameservers && {solverNameservers: acme_nameservers} || null"}
      # The controller reads its configuration only at startup, and the chart does not restart it after a change.
      podAnnotations: {quorum.kubeadm/config: {$setting: "to_string([gateway_api, acme_nameservers])"}}
      resources: &resources {requests: {cpu: 10m, memory: 64Mi}}
      cainjector: {resources: *resources}
      webhook:
        replicaCount: {$cluster: "max([`1`, min([schedulable, `3`])])"}
        resources: *resources
      # This hook only waits for the webhook, as the condition below does.
      startupapicheck: {enabled: false}
    wait:
      - &webhook_is_trusted
        name: The API server trusts cert-manager's webhook
        path: /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/cert-manager-webhook
        expect: "webhooks && !(webhooks[?!(clientConfig.caBundle)])"
        hint: "Read the injector's log: kubectl -n cert-manager logs deployment/cert-manager-cainjector"

  - name: ACME account binding
    when: acme_eab_key
    objects:
      - apiVersion: v1
        kind: Secret
        metadata: {name: acme-eab}
        stringData: {key: {$setting: acme_eab_key}}

  - name: ACME issuer
    when: acme_email
    objects:
      - apiVersion: cert-manager.io/v1
        kind: ClusterIssuer
        metadata: {name: acme}
        spec:
          acme:
            server: {$setting: acme_server}
            email: {$setting: acme_email}
            caBundle: {$setting: "base64(acme_ca) || null"}
            externalAccountBinding:
              $setting: "acme_eab_key_id && {keyID: acme_eab_key_id, keySecretRef: {name: 'acme-eab', key: 'key'}} || null"
            privateKeySecretRef: {name: acme-account}
            solvers: [{http01: {ingress: {ingressClassName: {$setting: acme_ingress_class}}}}]

replicated: [cert-manager, cert-manager-webhook, cert-manager-cainjector]

health:
  - *webhook_is_trusted
  - name: The ACME account is registered
    when: acme_email
    path: /apis/cert-manager.io/v1/clusterissuers/acme
    # After a change, the condition describes the previous server until the controller has contacted the new one.
    expect: "contains(status.conditions[?type == 'Ready' && status == 'True'].observedGeneration || `[]`, metadata.generation)"
    show: status.conditions[].message
    hint: Check the acme settings, and that pods can reach acme_server

proofs:
  - type: objects
    name: A self-signed certificate is issued
    create:
      - apiVersion: cert-manager.io/v1
        kind: Issuer
        metadata: {name: self-signed}
        spec: {selfSigned: {}}
      - apiVersion: cert-manager.io/v1
        kind: Certificate
        metadata: {name: proof}
        spec: {secretName: proof-tls, commonName: proof.invalid, dnsNames: [proof.invalid], issuerRef: {name: self-signed}}
    expect:
      - name: The Certificate is ready
        path: /apis/cert-manager.io/v1/namespaces/PROBE_NAMESPACE/certificates/proof
        expect: "status.conditions[?type == 'Ready' && status == 'True']"
        show: status.conditions[].message
        hint: "Read the controller's log: kubectl -n cert-manager logs -l app=cert-manager"

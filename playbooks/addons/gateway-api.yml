---
name: gateway-api
# Traefik 3.7 supports 1.5 and 1.6, and Traefik 3.8 will require 1.6.
version: 1.5.1
description: The standard Gateway API resources, such as Gateway and HTTPRoute. A controller such as Traefik implements them.
kubernetes: {oldest: "1.34", tested: "1.37"}
images: {}

steps:
  - name: Gateway API
    manifest: https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.5.1/standard-install.yaml
    sha256: 751002b3b91a87f7ae3bd2517c79a47a8d7ed6702901808a1cf9bd97d284f9b8

health:
  - name: The API server serves Gateways and HTTPRoutes
    path: /apis/gateway.networking.k8s.io/v1
    expect: "contains(resources[].name, 'gateways') && contains(resources[].name, 'httproutes')"
removable:
  - name: No controller has a GatewayClass
    path: /apis/gateway.networking.k8s.io/v1/gatewayclasses
    optional: true
    expect: "!items"
    show: items[].metadata.name
    hint: "Remove these controllers first. For Traefik, you can instead set gateway_api: false and run site"

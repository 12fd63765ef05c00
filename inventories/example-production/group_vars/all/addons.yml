---
kube_addons:
  - name: metallb
    settings:
      # Unused addresses in the workers' subnet: one for each LoadBalancer Service, and a spare one for verify.
      addresses: [192.0.2.200-192.0.2.219]
  - gateway-api
  - name: traefik
    settings:
      # The DNS record *.apps.example.com points here.
      address: 192.0.2.200
  # An Ingress or Gateway with the annotation cert-manager.io/cluster-issuer: acme gets a certificate, which is renewed automatically.
  - name: cert-manager
    settings:
      # Let's Encrypt must reach Traefik's address on port 80. For a private ACME server, also set acme_server and acme_ca.
      acme_email: ops@example.com
  # Every volume has a copy in each zone. Without spare disks, list local-path instead, whose volumes are not replicated.
  - name: rook-ceph
    settings:
      default_class: true
      failure_domain: zone
      # Ceph overwrites these disks.
      nodes:
        - {name: w1, devices: [/dev/disk/by-id/EMPTY_DISK_OF_W1]}
        - {name: w2, devices: [/dev/disk/by-id/EMPTY_DISK_OF_W2]}
        - {name: w3, devices: [/dev/disk/by-id/EMPTY_DISK_OF_W3]}
  - name: velero
    settings:
      s3_url: https://s3.example.com
      bucket: prod-velero
      access_key: "{{ vault_velero_access_key }}"
      secret_key: "{{ vault_velero_secret_key }}"
      repository_password: "{{ vault_velero_repository_password }}"
  - gatekeeper
  - metrics-server

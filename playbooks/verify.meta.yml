---
short_description: Check that the cluster works and matches the inventory
description: >-
  Checks that the cluster matches the inventory and works end to end. Prints a table, and fails if any check fails.
argument_specs:
  verify:
    short_description: Options of the verify playbook
    topic: Build and inspect
    position: 3
    guide: diagnosis.md#read-the-report
    changes: Nothing. Probe pods run briefly in a dedicated namespace.
    one_stage: only reads
    without_run_lock: changes no cluster
    examples: ansible-playbook quorum.kubeadm.verify -i cluster
    options:
      output:
        description: Report format. V(json) prints one JSON document on a line that starts with C({"verify":).
        aliases: [verify_output]
      output_file:
        aliases: [verify_output_file]
      verify_probe_pods:
        description: Start probe pods. Without them, DNS, pod-to-pod traffic and Services are not checked, and the
          add-ons' proofs do not run.
        type: bool
        default: true
        if_false: Start no probe pods, which skips the checks of DNS, pod-to-pod traffic and Services, and the add-ons' smoke tests.
        skips_check: true
      verify_timeout:
        description: How long to wait for the cluster to settle. After nodes join a Cilium cluster, the default is 600.
        type: float
        default: 120
        minimum: 0
        metavar: SECONDS
      verify_sample:
        description: Number of nodes that get a probe pod. Each run of verify itself picks other nodes.
        type: int
        default: 6
        minimum: 0
        metavar: NODES
      verify_pods_at_once:
        description: Number of probe pods that start or stop in parallel.
        type: int
        default: 6
        minimum: 0
        metavar: PODS
      verify_external_name:
        description: A name outside the cluster that pods must be able to resolve. No connection is made to it.
        type: str
        format: dns_name
        metavar: NAME
      kube_verify_image: {}

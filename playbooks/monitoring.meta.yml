---
short_description: Monitor the cluster from outside
description: >-
  Installs Prometheus, Alertmanager and the alert rules on the one or two hosts in the C(kube_monitor) group, and
  node_exporter on every machine. The monitors run outside the cluster; the load balancers are a good place for them.
argument_specs:
  monitoring:
    short_description: Options of the monitoring playbook
    topic: Build and inspect
    position: 6
    guide: monitoring.md
    changes: The monitors, and their access to the metrics on every machine. No running cluster component restarts.
    check_mode: Show what would change.
    notes: Run it again after you add or remove machines. C(site) does this automatically.
    examples: ansible-playbook quorum.kubeadm.monitoring -i cluster
    options: {}

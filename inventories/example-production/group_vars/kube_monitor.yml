---
# Alertmanager receivers, by severity.
kube_monitor_receivers:
  page: {webhook_configs: [{url: "{{ vault_page_webhook }}"}]}
  ticket: {webhook_configs: [{url: "{{ vault_ticket_webhook }}"}]}
# The two Alertmanagers authenticate each other. Not available on Ubuntu 22.04.
kube_monitor_gossip_tls: true

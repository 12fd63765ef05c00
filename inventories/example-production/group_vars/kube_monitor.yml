---
# Alertmanager receivers, by severity.
kube_monitor_receivers:
  page: {webhook_configs: [{url: "{{ vault_page_webhook }}"}]}
  ticket: {webhook_configs: [{url: "{{ vault_ticket_webhook }}"}]}

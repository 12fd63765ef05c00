---
# Warn about fail-closed admission webhooks, which can block a restored cluster. Never fails: the API may be down.
#   webhooks_timeout  seconds to wait for the API
- name: restore | name_webhooks | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: restore | name_webhooks | Read the admission webhooks
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    timeout: "{{ webhooks_timeout | default(omit) }}"
    webhooks: true
  register: __webhooks
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # a restore must not depend on this warning

- name: restore | name_webhooks | Warn about webhooks that can block the start
  ansible.builtin.debug:
    # One block of text: in a list, Ansible would wrap the command and escape its quotes.
    msg: |-
      WARNING: admission webhook {{ __webhook.name }} {{ __webhook.found }}.
      If nodes or pods do not come back after the restore, bypass it, and set failurePolicy back to Fail once its pods run:
      {{ __webhook.bypass }}
  loop: "{{ __webhooks.cluster.blocking_webhooks | default([], true) }}"
  loop_control:
    loop_var: __webhook
    label: "{{ __webhook.name }}"
  run_once: true

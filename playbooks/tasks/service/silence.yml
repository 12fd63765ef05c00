---
# Silences this host's alerts for an hour of planned work. Cluster-wide alerts still fire. The silence expires if the run is
# killed, and a monitor that does not respond never blocks the work.
#   silence_hosts  the machines to silence instead of this host. A monitor among them is skipped: it may be dead or wiped
- name: service | silence | Silence the host's alerts
  ansible.builtin.uri:
    url: http://127.0.0.1:9093/api/v2/silences
    use_proxy: false
    method: POST
    body_format: json
    body:
      matchers:
        - name: instance
          value: "{{ silence_hosts | default([inventory_hostname]) | map('regex_escape') | join('|') }}"
          isRegex: true
          isEqual: true
      startsAt: "{{ '%Y-%m-%dT%H:%M:%SZ' | strftime(__now, utc=true) }}"
      endsAt: "{{ '%Y-%m-%dT%H:%M:%SZ' | strftime(__now | int + 3600, utc=true) }}"
      createdBy: quorum.kubeadm
      comment: Planned work
  vars:
    __now: "{{ now().timestamp() | int }}"
  register: __silences
  delegate_to: "{{ __monitor }}"
  loop: "{{ groups['kube_monitor'] | default([]) | difference(silence_hosts | default([])) }}"
  loop_control:
    loop_var: __monitor
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends a play with any_errors_fatal
  failed_when: false

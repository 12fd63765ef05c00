---
# Planned work: Alertmanager sends no alerts about this host for an hour. Those about the whole cluster are sent as always. It
# ends by itself if the run is killed, and a monitor that does not respond stops no work.
#   silence_hosts  machines that leave or come, instead of this host. A monitor among them is not asked: it may be dead or blank
- name: silence | Silence the alerts of the host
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
  failed_when: false

---
- name: service | silence_end | Expire the host's silence
  ansible.builtin.uri:
    url: http://127.0.0.1:9093/api/v2/silence/{{ __silence.json.silenceID }}
    use_proxy: false
    method: DELETE
  delegate_to: "{{ __silence.__monitor }}"
  loop: "{{ __silences.results | default([]) | selectattr('json', 'defined') | selectattr('json.silenceID', 'defined') }}"
  loop_control:
    loop_var: __silence
    label: "{{ __silence.__monitor }}"
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends a play with any_errors_fatal
  failed_when: false

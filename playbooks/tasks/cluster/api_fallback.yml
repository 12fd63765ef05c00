---
# The part of api_route.yml that most runs do not need.
- name: cluster | api_fallback | Choose the host that calls the API
  ansible.builtin.include_tasks: api_host.yml
  when: not __api_route.reached or kube_api_reached_from | default('localhost') != 'localhost'
  run_once: true

- name: cluster | api_fallback | Fetch credentials over SSH
  quorum.kubeadm.step:
    name: run_credentials
    args:
      endpoints: "{{ __cluster.api_urls if __api_route.reached else [] }}"
  delegate_to: "{{ __member }}"
  loop: "{{ __cluster.control_planes if __api_route.needs_credentials | default(false) else [] }}"
  loop_control:
    loop_var: __member
  run_once: true

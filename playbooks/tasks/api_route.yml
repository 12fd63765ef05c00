---
# Sets kube_api_reached_from, the default of kube_api_via, if the controller cannot reach the API servers.
#   api_route_hosts   the hosts that get the variable (those of the play)
- name: api_route | Check whether the controller reaches the API servers
  quorum.kubeadm.api_route:
    endpoints: "{{ __cluster.api_urls }}"
  register: __api_route
  run_once: true

- name: api_route | Choose the host that calls the API
  ansible.builtin.include_tasks: api_host.yml
  when: not __api_route.reached or kube_api_reached_from | default('localhost') != 'localhost'
  run_once: true

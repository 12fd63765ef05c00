---
# Sets kube_api_reached_from, the default of kube_api_via, if the controller cannot reach the API servers.
# Fetches credentials for this run if the controller has none that work.
#   api_route_hosts   the hosts that get the variable (those of the play)
#   api_route_creates true if the playbook may create the cluster, and so copies the kubeconfig itself
- name: cluster | api_route | Check whether the controller reaches the API servers
  quorum.kubeadm.step:
    name: api_route
    args:
      endpoints: "{{ __cluster.api_urls }}"
      kubeconfig: "{{ kube_kubeconfig | default(omit) }}"
      only_if_listening: "{{ __cluster.control_plane_urls.values() | list if api_route_creates | default(false) else [] }}"
  register: __api_route
  run_once: true

- name: cluster | api_route | Choose the host that calls the API
  ansible.builtin.include_tasks: api_host.yml
  when: not __api_route.reached or kube_api_reached_from | default('localhost') != 'localhost'
  run_once: true

- name: cluster | api_route | Fetch credentials over SSH
  quorum.kubeadm.step:
    name: run_credentials
    args:
      endpoints: "{{ __cluster.api_urls if __api_route.reached else [] }}"
  delegate_to: "{{ __member }}"
  loop: "{{ __cluster.control_planes if __api_route.needs_credentials | default(false) else [] }}"
  loop_control:
    loop_var: __member
  run_once: true

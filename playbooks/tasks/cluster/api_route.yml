---
# Sets kube_api_reached_from, the default of kube_api_via, if the controller cannot reach the API servers.
# Fetches credentials for this run if the controller has none that work.
#   api_route_hosts   the hosts that get the variable (those of the play)
#   api_route_creates true if the playbook may create the cluster, and so copies the kubeconfig itself
- name: cluster | api_route | Check whether the Ansible host reaches the API servers
  quorum.kubeadm.step:
    name: api_route
    args:
      endpoints: "{{ __cluster.api_urls }}"
      kubeconfig: "{{ kube_kubeconfig | default(omit) }}"
      only_if_listening: "{{ __cluster.control_plane_urls.values() | list if api_route_creates | default(false) else [] }}"
  register: __api_route
  run_once: true

- name: cluster | api_route | Find another route or other credentials
  ansible.builtin.include_tasks: api_fallback.yml
  when: >-
    not __api_route.reached or kube_api_reached_from | default('localhost') != 'localhost'
    or __api_route.needs_credentials | default(false)
  run_once: true

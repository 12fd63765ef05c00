---
- name: pod_network | start_probe | Start the client probe
  quorum.kubeadm.drill_probe:
    state: started
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    # A single API server would lose the workload while its own node migrates.
    server: "{{ __cluster.vip_url or __cluster.api_urls | join(',') }}"
    workload: "{{ kube_cni_workload_image }}"
    rate: "{{ kube_cni_client_rate }}"
    # A slow drain can take hours.
    lasts: 21600
    program: "{{ lookup('quorum.kubeadm.host_program', 'drills.probe_main') }}"
  register: __migration_prober
  delegate_to: "{{ kube_api_via }}"
  run_once: true

---
- name: watched | Apply the manifest while clients are measured
  block:
    - name: watched | Start to measure
      quorum.kubeadm.drill_probe:
        state: started
        kubeconfig: "{{ kube_cni_kubeconfig }}"
        server: "{{ kube_cni_api_urls | quorum.kubeadm.as_list | first }}"
        workload: "{{ kube_cni_workload_image }}"
        rate: "{{ kube_cni_client_rate }}"
        # A large cluster takes hours.
        lasts: 21600
        program: "{{ lookup('quorum.kubeadm.host_program', 'drills.probe_main') }}"
      register: __kube_cni_prober
      delegate_to: "{{ kube_api_via }}"

    - name: watched | Measure before anything changes
      quorum.kubeadm.drill_probe:
        state: watched
        seconds: 10
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
      register: __kube_cni_before
      when: __kube_cni_prober.directory is defined
      delegate_to: "{{ kube_api_via }}"

    - name: watched | Stop if clients wait already
      ansible.builtin.assert:
        that: __kube_cni_before.problem | default('') == ''
        fail_msg: >-
          The pod network was not changed: {{ __kube_cni_before.problem | default('') }}. Next: Run verify, and try again when the
          machines have less to do. On small machines, ask less often: -e kube_cni_client_rate=2
        quiet: true

    - name: watched | Apply the manifest
      ansible.builtin.import_tasks: main.yml

    - name: watched | Wait until it runs on all nodes
      quorum.kubeadm.pod_network_rollout:
        kubeconfig: "{{ kube_cni_kubeconfig }}"
        endpoints: "{{ kube_cni_api_urls }}"
        objects: "{{ __kube_cni_applied.objects | default([]) }}"
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
        limit: "{{ kube_cni_client_seconds }}"
        can_pause: "{{ kube_cni != 'manifest' }}"
      delegate_to: "{{ kube_api_via }}"
  always:
    - name: watched | Stop to measure
      quorum.kubeadm.drill_probe:
        state: stopped
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
      register: __kube_cni_measured
      when: __kube_cni_prober.directory is defined
      delegate_to: "{{ kube_api_via }}"

- name: watched | Show how long clients have waited
  ansible.builtin.debug:
    msg: "Clients have waited {{ __kube_cni_measured.measurement.phases.baseline.gap }} s at most"
  when: __kube_cni_measured.measurement is defined

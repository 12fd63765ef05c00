---
- name: watched | Apply the manifest while probing clients
  block:
    - name: watched | Start the client probe
      quorum.kubeadm.drill_probe:
        state: started
        kubeconfig: "{{ kube_cni_kubeconfig }}"
        server: "{{ kube_cni_api_urls | quorum.kubeadm.as_list | first }}"
        workload: "{{ kube_cni_workload_image }}"
        rate: "{{ kube_cni_client_rate }}"
        # The rollout can take hours on a large cluster.
        lasts: 21600
        program: "{{ lookup('quorum.kubeadm.host_program', 'drills.probe_main') }}"
      register: __kube_cni_prober
      delegate_to: "{{ kube_api_via }}"

    - name: watched | Measure the baseline
      quorum.kubeadm.drill_probe:
        state: watched
        seconds: 10
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
      register: __kube_cni_before
      when: __kube_cni_prober.directory is defined
      delegate_to: "{{ kube_api_via }}"

    - name: watched | Stop if clients are already waiting
      quorum.kubeadm.step:
        name: message
        args:
          what: "The pod network was not changed: {{ __kube_cni_before.problem }}"
          next:
            - "Run "
            - playbook: verify
            - ". When the machines are less busy, "
            - rerun: {}
            - OR
            - ". On small machines, lower the probe rate: "
            - rerun: {kube_cni_client_rate: 2}
      when: __kube_cni_before.problem | default('') != ''

    - name: watched | Apply the manifest
      ansible.builtin.import_tasks: main.yml

    - name: watched | Wait for the rollout on all nodes
      quorum.kubeadm.pod_network_rollout:
        kubeconfig: "{{ kube_cni_kubeconfig }}"
        endpoints: "{{ kube_cni_api_urls }}"
        objects: "{{ __kube_cni_applied.objects | default([]) }}"
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
        limit: "{{ kube_cni_client_seconds }}"
        can_pause: "{{ kube_cni != 'manifest' }}"
      delegate_to: "{{ kube_api_via }}"

    # Until now, pods of the previous release may have needed them.
    - name: watched | Prune the objects that have left the release
      ansible.builtin.include_tasks: published.yml
      when: __kube_cni_applied.prunes_later | default(false)
  always:
    - name: watched | Stop the client probe
      quorum.kubeadm.drill_probe:
        state: stopped
        directory: "{{ __kube_cni_prober.directory | default(omit) }}"
      register: __kube_cni_measured
      when: __kube_cni_prober.directory is defined
      delegate_to: "{{ kube_api_via }}"

- name: watched | Show the longest client wait
  ansible.builtin.debug:
    msg: "The longest client wait was {{ __kube_cni_measured.measurement.phases.baseline.gap }} s"
  when: __kube_cni_measured.measurement is defined

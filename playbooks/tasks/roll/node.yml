---
# Takes one node out of service, changes it, and returns it to service. If a step fails or the host becomes unreachable, the
# error lists the unfinished nodes.
#   roll_change   the task file that changes the node
- name: roll | node | Process the node
  ignore_unreachable: true
  block:
    - name: roll | node | Record the start
      quorum.kubeadm.step:
        name: upgrade_record
        args: {event: node, path: "{{ __upgrade_record.path }}", node: "{{ inventory_hostname }}"}

    - name: roll | node | Check that it is safe to stop the control plane
      ansible.builtin.include_tasks: safety_check.yml
      when: __roll.role == 'control_plane'

    # This comes before HAProxy, so that the API server stays in service if a PodDisruptionBudget blocks the drain.
    - name: roll | node | Cordon and drain
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
        drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
        drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
        unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
        variable_prefix: drain_
      register: __upgrade_drain
      delegate_to: "{{ kube_api_via }}"

    - name: roll | node | Record the drain
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: step
          path: "{{ __upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          step: drained
          summary: "{{ __upgrade_drain.evicted | default([]) | length }} pods evicted"
          results: ["{{ __upgrade_drain }}"]

    - name: roll | node | Drain the control plane in HAProxy
      ansible.builtin.include_role:
        name: quorum.kubeadm.kube_lb
        tasks_from: drain
        apply:
          delegate_to: "{{ __upgrade_balancer }}"
        rolespec_validate: false
      vars:
        kube_lb_server: "{{ inventory_hostname }}"
      loop: "{{ __roll.drain_on }}"
      loop_control:
        loop_var: __upgrade_balancer

    - name: roll | node | Change the node
      ansible.builtin.include_tasks: "../{{ roll_change }}.yml"

    - name: roll | node | Restart the kubelet and wait until the node is stable
      ansible.builtin.import_role:
        name: quorum.kubeadm.kubelet
        tasks_from: settle
        rolespec_validate: false

    - name: roll | node | Record that the node is stable
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: step
          path: "{{ __upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          step: kubelet, settled
          summary: "{{ __kubelet_settled.seconds | default(0) }} s until stable"
          results: ["{{ __kubelet_settled }}"]

    - name: roll | node | Return the node to service
      ansible.builtin.include_tasks: return_to_service.yml
  rescue:
    - name: roll | node | Stop and report the unfinished nodes
      quorum.kubeadm.step:
        name: upgrade_record
        args:
          event: failed
          path: "{{ __upgrade_record.path }}"
          node: "{{ inventory_hostname }}"
          step: "{{ (ansible_failed_task | default({})).name | default('a task') }}"
          # If the host became unreachable in an included task, Ansible provides no result here.
          results: >-
            {{ [ansible_failed_result
                | default({'unreachable': true, 'msg': inventory_hostname ~ ' became unreachable: see the error above'})] }}
          availability_file: "{{ lookup('quorum.kubeadm.option', 'upgrade_availability_file') }}"

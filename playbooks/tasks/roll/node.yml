---
# Takes one node out of service, changes it, and returns it to service. If a step fails or the host becomes unreachable, the
# error lists the unfinished nodes.
#   roll_change   the task file that changes the node
- name: roll | node | Process the node
  ignore_unreachable: true
  vars:
    # The kube_control_plane role prepares etcd for a restart if its manifest changes.
    service_stops: [pods, kubelet, api_server]
    service_before_drain: roll/record_check
    service_after_drain: roll/record_drain
    service_before_uncordon: roll/record_stable
  block:
    - name: roll | node | Record the start
      quorum.kubeadm.step:
        name: upgrade_record
        args: {event: node, path: "{{ __upgrade_record.path }}", node: "{{ inventory_hostname }}"}

    - name: roll | node | Take the node out of service
      ansible.builtin.import_tasks: ../service/leave.yml

    - name: roll | node | Change the node
      ansible.builtin.include_tasks: "../{{ roll_change }}.yml"

    - name: roll | node | Return the node to service
      ansible.builtin.import_tasks: ../service/return.yml

    - name: roll | node | Record that the node is finished
      ansible.builtin.import_tasks: record_return.yml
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

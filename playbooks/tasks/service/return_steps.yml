---
# The steps of return.yml, in their order. Each is a file in this directory, and maintenance.yml has selected those that apply.
# A healthy machine must not stay out because a load balancer or another machine of its batch has failed.
- name: service | return_steps | Wait for the machine, and send it API requests again
  ignore_unreachable: true # as in leave_steps.yml
  block:
    - name: service | return_steps | Run the steps up to a healthy machine
      ansible.builtin.include_tasks: "{{ __service_return_step }}.yml"
      loop: "{{ __service_return_order | select('in', __service.steps) }}"
      loop_control: &in_order
        loop_var: __service_return_step
        extended: true # as in leave_steps.yml
      vars:
        __service_return_order:
          - start_keepalived
          - await_machine
          - await_kubelet
          - await_etcd
          - enable_api_server
  rescue:
    - name: service | return_steps | Put the machine back if it is healthy, and stop
      ansible.builtin.include_tasks: abort.yml
      vars:
        service_changes:
          - "{{ __service_wait | default({}) }}"
          - "{{ __kubelet_settled | default({}) }}"
          - "{{ __service_etcd | default({}) }}"
        service_expects: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
        service_daemon_set_seconds: "{{ lookup('quorum.kubeadm.option', 'daemon_set_seconds') }}"

- name: service | return_steps | Run the remaining steps
  ansible.builtin.include_tasks: "{{ __service_return_step }}.yml"
  loop: "{{ __service_return_order | select('in', __service.steps) }}"
  loop_control: *in_order
  vars:
    __service_return_order:
      - before_uncordon # the operation's
      - uncordon
      - after_tasks # the user's
      - silence_end

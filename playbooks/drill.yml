---
# Injects one failure, measures what clients notice, and then reverts it. If the drill is not safe right now, it refuses and shows
# why. Writes a report, and fails if clients waited longer than expected.
# Changes: One machine, for about a minute. The machine reverts the failure itself if the run is killed or the machine reboots.
#   --check                        Print the target machine, every safety check, the expected client wait, and how the failure is reverted
#   -e drill=NAME                  The failure to inject (required)
#   -e confirm=CLUSTER             The cluster name, kube_cluster_name, as confirmation
#   -e nodes=HOST                  The target machine
#   -e drill_service=NS/NAME       For ingress, the Service of the ingress controller (detected)
#   -e addon_gates_skip=rook-ceph  Ignore the gates of these add-ons, separated by commas
#   -e drill_seconds=SECONDS       Duration of the failure, from 10 to 300, or 0 for as long as the drill needs (0)
#   -e drill_rate=N                Probe requests of each kind per second, from 3 to 10 (10)
#   -e drill_directory=DIR         Directory on the Ansible host for the reports (.drills next to the inventory)
#   -e kube_drill_allowed=true     Allow drills on this cluster
# It also accepts the options of verify.
# `make docs` generates this comment from drill.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: drill

- name: Start | Check the options
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Check for unfinished operations
      ansible.builtin.import_tasks: tasks/cluster/read_unfinished.yml

    - name: Plan | Check the options
      quorum.kubeadm.step:
        name: drill_plan
        args:
          <<: &drill_options
            drill: "{{ lookup('quorum.kubeadm.option', 'drill') }}"
            host: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
            service: "{{ lookup('quorum.kubeadm.option', 'drill_service') }}"
            seconds: "{{ lookup('quorum.kubeadm.option', 'drill_seconds') }}"
            rate: "{{ lookup('quorum.kubeadm.option', 'drill_rate') }}"
            cluster: "{{ kube_cluster_name }}"
            control_planes: "{{ __cluster.control_planes }}"
            workers: "{{ __cluster.workers }}"
            balancers: "{{ __cluster.load_balancers }}"
          only_options: true
      register: __drill_scope
      run_once: true

- name: Plan | Verify the cluster
  ansible.builtin.import_playbook: verify.yml
  vars: &one_check
    __imported: true
    verify_probe_pods: false
    verify_is_one_check: true

- name: Plan | Check that the drill is safe
  hosts: "{{ ['kube_control_plane', 'kube_lb', 'kube_node'] | select('in', groups) | list }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Find the node that holds the ingress address
      quorum.kubeadm.drill_probe:
        state: queried
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        server: "{{ __cluster.vip_url or __cluster.api_urls | join(',') }}"
        service: "{{ lookup('quorum.kubeadm.option', 'drill_service') }}"
        host: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
      register: __drill_ingress
      when: lookup('quorum.kubeadm.option', 'drill') == 'ingress'
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Plan | Check the installed add-ons
      quorum.kubeadm.addon_gate:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        state: checked
        skip: "{{ lookup('quorum.kubeadm.option', 'addon_gates_skip') | quorum.kubeadm.as_list }}"
      register: __addon_gates
      when: lookup('quorum.kubeadm.option', 'drill') in ['worker_drained', 'worker_lost', 'ingress', 'partition']
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Plan | Read the failover settings, and look for unfinished operations
      quorum.kubeadm.drill_failure:
        state: queried
        drill: "{{ lookup('quorum.kubeadm.option', 'drill') }}"
      register: __drill_machine
      when: inventory_hostname in __drill_scope.machines + [__drill_ingress.ingress.node | default('')]
      ignore_unreachable: true
      failed_when: false # the plan reports all problems together

    - name: Plan | Check the control plane components
      quorum.kubeadm.control_plane_info:
        name: "{{ inventory_hostname }}"
      register: __drill_components
      when: inventory_hostname in __cluster.control_planes
      ignore_unreachable: true
      failed_when: false # the plan reports all problems together

    # The kubelet deletes images of stopped pods when the disk is full.
    - name: Plan | Check the free disk space for images
      quorum.kubeadm.node_info:
        upgrade: true
      register: __drill_disks
      when: (lookup('quorum.kubeadm.option', 'drill') == 'control_plane' and inventory_hostname in __cluster.control_planes)
        or inventory_hostname == __drill_ingress.ingress.node | default('')
      ignore_unreachable: true
      failed_when: false # an earlier task has already reported an unreadable host

    - name: Plan | Check which pods would move
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ __drill_scope.worker }}"
      register: __drill_moves
      when: lookup('quorum.kubeadm.option', 'drill') == 'worker_drained'
      check_mode: true
      delegate_to: "{{ kube_api_via }}"
      run_once: true
      failed_when: false # the plan reports all problems together

    - name: Plan | Plan the drill
      quorum.kubeadm.step:
        name: drill_plan
        args:
          <<: *drill_options
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          allowed: "{{ lookup('quorum.kubeadm.option', 'kube_drill_allowed') }}"
          etcd_hosts: "{{ __cluster.etcd_hosts }}"
          vip: "{{ kube_vip }}"
          via: "{{ kube_api_via }}"
          local_proxy_url: "{{ __cluster.local_proxy_url }}"
          local_proxies: "{{ __cluster.local_proxies }}"
          control_plane_urls: "{{ __cluster.control_plane_urls }}"
          verified: "{{ __kube_verify_report }}"
          cluster_result: "{{ __kube_verify_cluster }}"
          etcd: "{{ __kube_verify_etcd }}"
          drain: "{{ __drill_moves }}"
          ingress: "{{ __drill_ingress.ingress | default({}) }}"
          closed_gates: "{{ __addon_gates.closed | default([]) }}"
      register: __drill
      run_once: true

    - name: Plan | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: ["{{ __drill.plan.host }}"]
      when: __cluster.local_proxies is truthy and __drill.plan.host in __cluster.control_planes

    - name: Plan | Group the machine
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __drill.members }}"

- name: Drill | Inject the failure and recover from it
  hosts: "{{ groups['kube_drill'] | default([]) }}"
  gather_facts: false
  vars: &drilled
    __drill_plan: "{{ __drill.plan }}"
    __prober_kubeconfig: >-
      {{ lookup('quorum.kubeadm.api_kubeconfig', kube_kubeconfig) if __drill_plan.prober == 'localhost'
         else '/etc/kubernetes/admin.conf' }}
    kube_control_plane_peers: "{{ __drill.peers }}"
    kube_control_plane_balancers: "{{ __cluster.load_balancers }}"
    kube_control_plane_gate_host: "{{ __cluster.safety_check_hosts[inventory_hostname] }}"
    kube_control_plane_etcd_urls: "{{ __cluster.etcd_urls }}"
    kube_control_plane_gate_seconds: 10
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Drill | Start the prober
      quorum.kubeadm.drill_probe:
        state: started
        kubeconfig: "{{ __prober_kubeconfig }}"
        server: "{{ __drill_plan.server | default(__cluster.vip_url, true) }}"
        servers: "{{ __cluster.control_plane_urls }}"
        pods: "{{ __drill_plan.drained }}"
        ingress: "{{ __drill_plan.ingress | combine({'image': __image}) }}"
        rate: "{{ __drill_plan.rate }}"
        program: "{{ lookup('quorum.kubeadm.host_program', 'drills.probe_main') }}"
      vars:
        __image: "{{ lookup('quorum.kubeadm.option', 'kube_verify_image', default=__verify.image) }}"
      register: __drill_prober
      delegate_to: "{{ __drill_plan.prober }}"

    # A prober that does not start ends the run, and must leave no silence behind.
    - name: Drill | Silence the machine's alerts
      ansible.builtin.include_tasks: tasks/service/silence.yml
      when: __cluster.monitors is truthy

    - name: Drill | Inject the failure and always recover from it
      block:
        - name: Drill | Measure the baseline
          quorum.kubeadm.drill_probe: {state: watched, phase: baseline, seconds: 30, directory: "{{ __drill_prober.directory }}"}
          register: __drill_before
          delegate_to: "{{ __drill_plan.prober }}"

        - name: Drill | Stop if requests are already failing
          ansible.builtin.assert:
            that: __drill_before.problem == ''
            fail_msg: "{{ __drill_before.problem }}"
            quiet: true

        - name: Drill | Check that it is safe to stop the control plane node
          ansible.builtin.include_role:
            name: quorum.kubeadm.kube_control_plane
            tasks_from: gate
            rolespec_validate: false
          when: inventory_hostname in __cluster.control_planes

        - name: Drill | Point the Ansible host's kubeconfig at another control plane node
          ansible.builtin.import_tasks: tasks/service/release_kubeconfig.yml
          when: inventory_hostname in __cluster.control_planes and __cluster.local_proxy_url is truthy

        - name: Drill | Check that another load balancer can take over
          quorum.kubeadm.lb_backend:
            state: queried
          loop: "{{ __drill.standby_balancers }}"
          loop_control:
            loop_var: __balancer
          delegate_to: "{{ __balancer }}"

        - name: Drill | Record when the failure starts
          quorum.kubeadm.drill_probe: {state: marked, phase: failure, directory: "{{ __drill_prober.directory }}"}
          delegate_to: "{{ __drill_plan.prober }}"

        - name: Drill | Inject the failure
          quorum.kubeadm.drill_failure:
            state: started
            drill: "{{ __drill_plan.drill }}"
            node: "{{ inventory_hostname }}"
            seconds: "{{ __drill_plan.armed_seconds }}"
            peers: "{{ __drill.partition.peers }}"
            ssh_ports: "{{ __drill.partition.ssh_ports }}"
            endpoints: "{{ __cluster.api_urls }}"
            program: "{{ lookup('quorum.kubeadm.host_program', 'drills.end_main') }}"
          register: __drill_started
          ignore_unreachable: true # otherwise nothing below would run, and the machine would have to recover on its own

        - name: Drill | Stop if the machine did not respond
          ansible.builtin.assert:
            that: not (__drill_started.unreachable | default(false))
            fail_msg: "{{ inventory_hostname }} did not respond when the failure was injected: {{ __drill_started.msg | default('') }}"
            quiet: true

        - name: Drill | Drain the worker
          quorum.kubeadm.kube_drain:
            kubeconfig: "{{ __prober_kubeconfig }}"
            endpoints: "{{ __cluster.api_urls }}"
            node: "{{ inventory_hostname }}"
            drain_seconds: "{{ __drill_plan.seconds }}"
            drain_wait_seconds: "{{ __drill_plan.seconds }}"
            variable_prefix: ""
          delegate_to: "{{ __drill_plan.prober }}"
          when: __drill_plan.drained
          ignore_unreachable: true

        - name: Drill | Measure during the failure
          quorum.kubeadm.drill_probe:
            state: watched
            phase: failure
            directory: "{{ __drill_prober.directory }}"
            host: "{{ inventory_hostname }}"
            seconds: "{{ __drill_plan.seconds }}"
            limit: "{{ __drill_plan.expected.limit }}"
          register: __drill_during
          delegate_to: "{{ __drill_plan.prober }}"
          ignore_unreachable: true
      rescue:
        - name: Drill | Record why the drill was aborted
          quorum.kubeadm.drill_probe:
            state: marked
            phase: end
            directory: "{{ __drill_prober.directory }}"
            problem: "{{ ansible_failed_result.msg | default('a task failed, see above') }}"
          delegate_to: "{{ __drill_plan.prober }}"
          ignore_unreachable: true
          ignore_errors: true # noqa: ignore-errors - the recovery must still run
      always:
        - name: Drill | Record when the failure ends
          quorum.kubeadm.drill_probe:
            state: marked
            phase: end
            directory: "{{ __drill_prober.directory }}"
            problem: "{{ __drill_during.problem | default('') }}"
          delegate_to: "{{ __drill_plan.prober }}"
          ignore_unreachable: true
          ignore_errors: true # noqa: ignore-errors - the recovery must still run

        - name: Drill | End the failure
          quorum.kubeadm.drill_failure:
            state: ended
          register: __drill_ended
          ignore_unreachable: true
          ignore_errors: true # noqa: ignore-errors - the machine keeps trying, and the report says so

        - name: Drill | Measure until the cluster has recovered
          quorum.kubeadm.drill_probe: {state: watched, phase: end, seconds: 300, directory: "{{ __drill_prober.directory }}"}
          register: __drill_after
          delegate_to: "{{ __drill_plan.prober }}"

        - name: Drill | Stop the prober
          quorum.kubeadm.drill_probe:
            state: stopped
            directory: "{{ __drill_prober.directory }}"
            problem: "{{ __drill_after.problem | default('') }}"
          register: __drill_measured
          delegate_to: "{{ __drill_plan.prober }}"

- name: Report | Verify the cluster again
  ansible.builtin.import_playbook: verify.yml
  when: groups['kube_drill'] is defined
  vars: *one_check

- name: Report | Write the report
  hosts: "{{ groups['kube_drill'] | default([]) }}"
  gather_facts: false
  vars: *drilled
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Report | Read which alerts fired
      ansible.builtin.uri:
        url: >-
          http://127.0.0.1:9090/api/v1/query_range?query={{ 'ALERTS{alertstate="firing"}' | urlencode }}&step=5&start={{
          __drill_measured.measurement.wall | int }}&end={{ now().timestamp() | int }}
        use_proxy: false
      register: __drill_alerts
      delegate_to: "{{ __monitor }}"
      loop: "{{ __cluster.monitors }}"
      loop_control:
        loop_var: __monitor
      ignore_unreachable: true
      failed_when: false # an unreachable monitor does not affect the result

    - name: Report | Expire the silences
      ansible.builtin.include_tasks: tasks/service/silence_end.yml
      when: __cluster.monitors is truthy

    - name: Report | Evaluate the drill and write the report
      quorum.kubeadm.step:
        name: drill_report
        args:
          plan: "{{ __drill_plan }}"
          measurement: "{{ __drill_measured.measurement }}"
          ended: "{{ __drill_ended }}"
          verified: "{{ __kube_verify_report }}"
          alerts: "{{ __drill_alerts.results | selectattr('json', 'defined') | list }}"
          earlier: "{{ __drill_prober.earlier }}"
          cluster: "{{ kube_cluster_name }}"
          version: "{{ kube_version | quorum.kubeadm.as_version }}"
          directory: "{{ lookup('quorum.kubeadm.option', 'drill_directory', default=lookup('quorum.kubeadm.record_directory', '.drills', kube_cluster_name)) }}"
      register: __drill_report

    - name: Report | Store the result in the cluster, for verify and the next drill
      quorum.kubeadm.kube_apply:
        kubeconfig: "{{ __prober_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        objects: ["{{ __drill_report.record }}"]
      delegate_to: "{{ __drill_plan.prober }}"
      ignore_errors: true # noqa: ignore-errors - the result must still be reported

    - name: Report | Fail if the result is not as expected
      ansible.builtin.assert:
        that: __drill_report.verdict == 'as expected'
        fail_msg: "{{ __drill_report.summary }}"
        quiet: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e drill_confirm=CLUSTER  Old name of confirm
#   -e drill_host=HOST        Old name of nodes

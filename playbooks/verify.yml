---
# Checks that the cluster matches the inventory and works end to end. Prints a table, and fails if any check fails.
# Changes: Nothing. Probe pods run briefly in a dedicated namespace.
#   -e output=json                Report format (table)
#   -e output_file=FILE           Also write the JSON document to this file on the Ansible host
#   -e verify_probe_pods=false    Start no probe pods, which skips the checks of DNS, pod-to-pod traffic and Services, and the add-ons' smoke tests
#   -e verify_timeout=SECONDS     How long to wait for the cluster to settle (120)
#   -e verify_sample=NODES        Number of nodes that get a probe pod (6)
#   -e verify_pods_at_once=PODS   Number of probe pods that start or stop in parallel (6)
#   -e verify_external_name=NAME  A name outside the cluster that pods must be able to resolve
#   -e kube_verify_image=IMAGE    Probe pod image, for registries that lack the Kubernetes test images (agnhost)
# `make docs` generates this comment from verify.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: verify

# A playbook that imports this one can set:
#   verify_skipped          run nothing. Unlike `when`, this does not start and skip every task on every host
#   verify_scope            the hosts to report on, if the run concerns only some machines (site_hosts, or all)
#   verify_hosts            the hosts whose facts are read again (verify_scope)
#   verify_balancers        the load balancers whose backends are checked (all)
#   verify_joined           nodes that have just joined
#   verify_absent           nodes that must be gone
#   verify_due              machines that await their replacement: they are named, but not checked
#   verify_addons_changed   add-ons that this run has changed: their proofs run even without probe pods
#   verify_running_version  expect the version that the control planes run, instead of kube_version
#   verify_is_one_check     continue if a check fails
- name: Verify | Check every host
  hosts: >-
    {{ [] if verify_skipped | default(false) else verify_hosts | default(verify_scope | default(
         ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd']
         | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all))) }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Verify | Find the route to the API
      ansible.builtin.import_tasks: tasks/cluster/api_route.yml
      vars:
        api_route_hosts: "{{ __cluster.host_roles | list }}"

    - name: Verify | Read the host's facts
      quorum.kubeadm.node_info:
        health: true
        # Left out when another playbook only needs a quick check of its changes.
        certificates: "{{ omit if verify_scope is defined or verify_hosts is defined else __verify_certificates }}"
      vars:
        __verify_certificates:
          name: "{{ inventory_hostname }}"
          roles: "{{ __cluster.host_roles[inventory_hostname] }}"
          address: "{{ kube_node_address }}"
          api_names: ["{{ kube_vip }}"]
          api_port: "{{ kube_api_bind_port }}"
      register: __kube_verify_node
      ignore_unreachable: true
      ignore_errors: true  # noqa: ignore-errors - the report names every host that failed

- name: Verify | Check the load balancers
  hosts: "{{ [] if verify_skipped | default(false) else verify_balancers | default(groups['kube_lb'] | default([])) }}"
  gather_facts: false
  tasks:
    - name: Verify | Read HAProxy's backends
      quorum.kubeadm.lb_backend:
        state: queried
      register: __kube_verify_balancer
      ignore_unreachable: true
      failed_when: false # the report lists all failures together

- name: Verify | Check the cluster and etcd
  hosts: >-
    {{ [] if verify_skipped | default(false)
       else verify_scope | default(site_hosts | default(['kube_control_plane', 'kube_node', 'kube_lb'] | select('in', groups) | list)) }}
  gather_facts: false
  run_once: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Verify | Decide what to check
      quorum.kubeadm.step:
        name: verify_plan
        args:
          cluster: "{{ __cluster.layout }}"
          version: "{{ kube_version | quorum.kubeadm.as_version }}"
          running_version: "{{ verify_running_version | default(omit) }}"
          image_repository: "{{ kube_image_repository }}"
          cni: "{{ kube_cni }}"
          joined: "{{ verify_joined | default(omit) }}"
          due: "{{ verify_due | default(omit) }}"
          imported: "{{ __imported | default(omit) }}"
          read_hosts: "{{ verify_hosts | default(omit) }}"
          scope: &scope "{{ verify_scope | default(site_hosts | default(omit)) }}"
      register: __verify

    - name: Verify | Wait until the cluster is stable, and check it
      quorum.kubeadm.cluster_verify:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        vip_url: "{{ __verify.vip_url }}"
        name_url: "{{ __cluster.known_urls | reject('in', __cluster.api_urls) | first | default(omit) }}"
        api_port: "{{ kube_api_bind_port }}"
        version: "{{ __verify.version }}"
        control_planes: "{{ __cluster.control_planes }}"
        workers: "{{ __cluster.workers }}"
        absent: "{{ verify_absent | default(omit) }}"
        due: "{{ __verify.due }}"
        concerned: *scope
        dns_domain: "{{ kube_dns_domain }}"
        image: &image "{{ lookup('quorum.kubeadm.option', 'kube_verify_image', default=__verify.image) }}"
        probe_pods: &probe_pods "{{ lookup('quorum.kubeadm.option', 'verify_probe_pods') }}"
        # Right after a change, the figures would show the change's load instead of the cluster's usual state.
        performance: "{{ not __imported | default(false) }}"
        diagnosis: "{{ __verify.diagnosis }}"
        external_name: "{{ lookup('quorum.kubeadm.option', 'verify_external_name', default=omit) }}"
        joined: "{{ verify_joined | default(omit) }}"
        sample: "{{ lookup('quorum.kubeadm.option', 'verify_sample') }}"
        pods_at_once: "{{ lookup('quorum.kubeadm.option', 'verify_pods_at_once') }}"
        pod_network: "{{ kube_cni != 'none' }}"
        report_addons: false
        timeout: &timeout "{{ lookup('quorum.kubeadm.option', 'verify_timeout', default=__verify.timeout) }}"
      register: __kube_verify_cluster
      delegate_to: "{{ kube_api_via }}"
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
      failed_when: false # the report lists all failures together

    - name: Verify | Stop here unless there are add-ons or backups, or etcd must be read
      ansible.builtin.meta: end_play
      when:
        - __verify.etcd is truthy and __verify.backup_hosts is falsy
        - not (kube_addons | quorum.kubeadm.as_list or __kube_verify_cluster.has_addons | default(false))

    - name: Verify | Check the add-ons, and run their proofs
      quorum.kubeadm.addon_verify:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        nodes: "{{ __cluster.control_planes + __cluster.workers }}"
        changed_addons: "{{ verify_addons_changed | default(omit) }}"
        concerned: *scope
        image: *image
        probe_pods: *probe_pods
        wait_seconds: *timeout
      register: __kube_verify_addons
      delegate_to: "{{ kube_api_via }}"
      when: kube_addons | quorum.kubeadm.as_list is truthy or __kube_verify_cluster.has_addons | default(false)
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
      failed_when: false # the report lists all failures together

    # Skipped if the plan of this run has read it and only workers have changed since.
    - name: Verify | Read the state of etcd
      quorum.kubeadm.etcd_info:
        endpoints: "{{ __cluster.etcd_urls }}"
      register: __kube_verify_etcd
      delegate_to: "{{ __verify.etcd_host | default('localhost', true) }}"
      when: __verify.etcd_host is truthy
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
      failed_when: false # the report lists all failures together

    - name: Verify | Group the hosts that take backups
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_verify_backups]
      loop: "{{ __verify.backup_hosts | default([]) }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

- name: Verify | Check the backups
  # A run for single machines skips this, even if an earlier import of this playbook has filled the group.
  hosts: >-
    {{ [] if verify_skipped | default(false) or verify_scope | default(site_hosts | default([]))
       else groups['kube_verify_backups'] | default([]) }}
  gather_facts: false
  tasks:
    - name: Verify | Read the state of the backups
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd_backup
        tasks_from: status
        rolespec_validate: false

- name: Verify | Report
  # Lost machines that this run has removed from etcd are left out.
  hosts: >-
    {{ [] if verify_skipped | default(false) else verify_scope | default(site_hosts | default(
         (['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all))
         + (['!kube_site_etcd_lost'] if 'kube_site_etcd_lost' in groups else []))) }}
  gather_facts: false
  tasks:
    - name: Verify | Report
      quorum.kubeadm.step:
        name: verify_report
        args:
          control_planes: "{{ __cluster.control_planes }}"
          workers: "{{ __cluster.workers }}"
          balancers: "{{ __cluster.load_balancers }}"
          etcd_members: "{{ __cluster.etcd_hosts }}"
          etcd_machines: "{{ __verify.etcd_machines }}"
          absent: "{{ verify_absent | default(omit) }}"
          joined: "{{ verify_joined | default(omit) }}"
          due: "{{ __verify.due }}"
          vip: "{{ kube_vip | default('') }}"
          layout: "{{ __cluster.layout if __cluster.local_proxy_url else omit }}"
          read_hosts: "{{ verify_hosts | default(omit) }}"
          cluster: "{{ __kube_verify_cluster }}"
          addons: "{{ __kube_verify_addons | default(omit) }}"
          etcd: "{{ __verify.etcd or __kube_verify_etcd }}"
          # The latest facts of each host, from this playbook or else from the plan.
          node_register: [__kube_verify_node, __kube_preflight_node]
          diagnosis: "{{ __verify.diagnosis }}"
          certificate_register: __kube_verify_node
          certificate_warn_days: "{{ kube_certificates_warn_days | default(omit) }}"
          certificate_fail_days: "{{ kube_certificates_fail_days | default(omit) }}"
          compares: true
          output: &output "{{ lookup('quorum.kubeadm.option', 'output', playbook='verify') }}"
          output_file: &output_file "{{ lookup('quorum.kubeadm.option', 'output_file', playbook='verify', default=omit) }}"
      register: __kube_verify_report
      run_once: true
      ignore_errors: "{{ verify_is_one_check | default(false) }}" # noqa: ignore-errors - a drill includes this in its report

    - name: Verify | Stop here unless a comparison can explain a failure
      ansible.builtin.meta: end_play
      when: __kube_verify_report.comparison is undefined

    - name: Verify | Compare the failing hosts with the inventory and with healthy peers
      ansible.builtin.include_tasks: tasks/verify/compare.yml
      when: inventory_hostname in __kube_verify_report.comparison.hosts

    - name: Verify | Report the failures with their causes
      quorum.kubeadm.step:
        name: verify_result
        args:
          report: "{{ __kube_verify_report.report }}"
          compared: "{{ __kube_verify_compared | default({}) }}"
          output: *output
          output_file: *output_file
      register: __kube_verify_report
      run_once: true
      ignore_errors: "{{ verify_is_one_check | default(false) }}" # noqa: ignore-errors - a drill includes this in its report

# Deprecated names that still work. `make docs` generates this comment too.
#   -e verify_output=json       Old name of output (table)
#   -e verify_output_file=FILE  Old name of output_file

---
# Internal: a phase of adopt. Puts a hand-built keepalived and HAProxy under kube_lb, or restores them.

- name: Plan | Read the load balancers
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all)
       if lookup('quorum.kubeadm.option', 'adopt_vip', playbook='adopt') or lookup('quorum.kubeadm.option', 'adopt_vip_rollback', playbook='adopt')
       else [] }}
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: ../tasks/cluster/take_run_lock.yml

    - name: Plan | Read the host's facts
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_preflight
        rolespec_validate: false

    - name: Plan | Check that the cluster is adopted
      ansible.builtin.import_tasks: ../tasks/cluster/check_origin.yml
      vars:
        origin_operation: power

    - name: Plan | Read keepalived and HAProxy
      quorum.kubeadm.adopt_balancer:
        state: queried
        vip: "{{ kube_vip }}"
        port: "{{ kube_api_port }}"
      register: __adopt_balancer
      when: inventory_hostname in __cluster.load_balancers or inventory_hostname in __cluster.control_planes
      ignore_unreachable: true
      failed_when: false # the plan reports this with everything else

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: adopt_vip_plan
        args:
          port: "{{ kube_api_port }}"
          bind_port: "{{ kube_api_bind_port }}"
          accept_losses: "{{ lookup('quorum.kubeadm.option', 'adopt_vip_accept_losses') }}"
      register: __plan
      run_once: true

    - name: Plan | Group the load balancers
      ansible.builtin.import_tasks: ../tasks/schedule.yml

- name: Load balancers | Save the original files
  hosts: "{{ groups['kube_vip_started'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Save the files, and keep the other playbooks away
      quorum.kubeadm.adopt_balancer:
        state: started
        vip: "{{ kube_vip }}"
        port: "{{ kube_api_port }}"
        backends: "{{ __cluster.control_plane_addresses }}"

- name: Load balancers | Run both VRRP instances, one machine at a time
  hosts: "{{ groups['kube_vip_bridge'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Bridge the two instances
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: &ca_pem "{{ __plan.plan.ca_pem }}"
        haproxy_tasks: adopt
        kube_lb_adopt_state: bridged

- name: Load balancers | Keep one VRRP instance, one machine at a time
  hosts: "{{ groups['kube_vip_final'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Leave the bridge
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: *ca_pem
        haproxy_tasks: adopt
        kube_lb_adopt_state: "{{ __plan.plan.target }}"

- name: Load balancers | Finish
  hosts: "{{ groups['kube_vip_finished'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Load balancers | Enable the services as site does
      ansible.builtin.import_tasks: ../tasks/cluster/configure_haproxy.yml
      vars:
        haproxy_ca: *ca_pem
      when: "'kube_vip_managed' in group_names"

    - name: Load balancers | Release the machine to the other playbooks
      quorum.kubeadm.adopt_balancer:
        state: finished

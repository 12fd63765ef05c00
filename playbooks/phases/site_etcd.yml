---
# Internal: a phase of site. Guards the stacked etcd members, and creates, resizes or restarts an external etcd.

- name: Etcd | Keep stacked members from starting without their data
  hosts: "{{ groups['kube_site_etcd_guard'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Etcd | Guard the manifest, without a restart
      quorum.kubeadm.etcd_guard:
      register: __etcd_guard

- name: Etcd | Clean up after interrupted joins
  hosts: "{{ groups['kube_site_etcd_sweep'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove members that never started
      quorum.kubeadm.etcd_member:
        state: orphans_removed
        endpoints: "{{ __site.etcd.members }}"
        joining: "{{ __site.etcd.joining }}"

- name: Etcd | Remove the members of lost machines
  hosts: "{{ groups['kube_site_etcd_forget'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Remove the member
      quorum.kubeadm.etcd_member:
        state: absent
        name: "{{ __member.name }}"
        peer_urls: ["{{ __member.peer_url }}"]
        endpoints: "{{ __site.etcd.members }}"
      loop: "{{ __site.etcd.lost }}"
      loop_control:
        loop_var: __member
        label: "{{ __member.name }}"

- name: Etcd | Remove machines one at a time
  hosts: "{{ groups['kube_site_etcd_leave'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
    etcd_seed: "{{ __site.etcd.reader }}"
  tasks:
    - name: Etcd | Remove the machine
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: remove
        rolespec_validate: false

- name: Etcd | Create the CA on one machine
  hosts: "{{ groups['kube_site_etcd_ca'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Etcd | Create the CA
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: ca
        rolespec_validate: false

- name: Etcd | Create the certificates of new members
  hosts: "{{ groups['kube_site_etcd_begin'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_ca_host: "{{ __site.etcd.ca_host }}"
  tasks:
    - name: Etcd | Create the certificates
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: pki
        rolespec_validate: false

- name: Etcd | Bootstrap a new cluster on all machines at once
  hosts: "{{ groups['kube_site_etcd_bootstrap'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_initial_members: "{{ __site.etcd.initial_members }}"
  tasks:
    - name: Etcd | Start the member
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: bootstrap
        rolespec_validate: false

- name: Etcd | Join one at a time
  hosts: "{{ groups['kube_site_etcd_join'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
    etcd_joining: "{{ __site.etcd.joining }}"
  tasks:
    - name: Etcd | Join
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: join
        rolespec_validate: false

- name: Etcd | Find members that run with an outdated configuration
  hosts: "{{ groups['kube_site_etcd_configured'] | default([]) }}"
  gather_facts: false
  run_once: true
  tasks:
    - name: Etcd | Find the members
      quorum.kubeadm.step:
        name: site_outcome
        args:
          cluster: "{{ __cluster.layout }}"
      register: __outcome

    - name: Etcd | Group them in restart order
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_site_etcd_restart]
      loop: "{{ __outcome.etcd_restarts }}"
      loop_control:
        loop_var: __member
      changed_when: false # changes only the in-memory inventory

- name: Etcd | Restart them one at a time, the leader last
  hosts: "{{ groups['kube_site_etcd_restart'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __site.etcd.members }}"
  tasks:
    - name: Etcd | Restart
      ansible.builtin.include_role:
        name: quorum.kubeadm.etcd
        tasks_from: restart
        rolespec_validate: false

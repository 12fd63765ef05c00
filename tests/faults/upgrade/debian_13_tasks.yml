---
# A user's task file that checks that its machine is out of service, and restarts what such tasks may restart.
- name: Check that the node is cordoned
  ansible.builtin.command: kubectl --kubeconfig /etc/kubernetes/admin.conf get node {{ inventory_hostname }} -o jsonpath={.spec.unschedulable}
  delegate_to: cp1
  register: unschedulable
  changed_when: false
  failed_when: unschedulable.stdout != 'true'

- name: Check that a control plane serves no client
  when: inventory_hostname in groups['kube_control_plane']
  block:
    - name: Check that it does not have the VIP
      ansible.builtin.command: ip -o address show to {{ kube_vip }}
      register: address
      changed_when: false
      failed_when: address.stdout != ''

    - name: Check that every HAProxy has drained it
      quorum.kubeadm.lb_backend:
        state: queried
      delegate_to: "{{ item }}"
      loop: "{{ groups['kube_lb'] }}"
      register: backends
      failed_when: backends.servers[inventory_hostname].admin != 'drain'

    - name: Check that its etcd member is not the leader
      ansible.builtin.uri:
        url: http://127.0.0.1:2381/metrics
        return_content: true
      register: metrics
      failed_when: "'etcd_server_is_leader 0' not in metrics.content"

    - name: Restart HAProxy and keepalived
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: restarted
      loop: [haproxy, keepalived]

- name: Restart containerd
  ansible.builtin.systemd_service:
    name: containerd
    state: restarted

- name: Count the visit, and fail on the second
  ansible.builtin.shell: echo {{ inventory_hostname }} >>{{ visits_file }} && test "$(wc -l <{{ visits_file }})" != 2
  delegate_to: localhost
  become: false
  changed_when: true

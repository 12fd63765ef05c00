---
- name: pod_network | software | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: pod_network | software | Copy the binaries
  ansible.builtin.import_tasks: ../software/fetch.yml

- name: pod_network | software | Install the plugins
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
    roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    versions: {flannel: "{{ kube_flannel_version }}"}
    images:
      flannel: >-
        {{ kube_version | quorum.kubeadm.as_version | quorum.kubeadm.release_component('flannel', kube_flannel_version)
           if kube_cni == 'flannel' and 'kube_cni_flannel_image' not in hostvars[inventory_hostname] else '' }}
    # These are all the binaries in /opt/cni/bin.
    only:
      [bandwidth, bridge, dhcp, firewall, flannel, host-device, host-local, ipvlan, loopback, macvlan, portmap, ptp,
       sbr, static, tap, tuning, vlan, vrf]

- name: pod_network | software | Import the images
  ansible.builtin.import_tasks: ../software/load_images.yml

- name: pod_network | software | Prepare the host for Calico
  ansible.builtin.include_tasks: calico_host.yml
  when: kube_cni == 'calico'

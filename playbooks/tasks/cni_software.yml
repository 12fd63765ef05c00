---
- name: cni_software | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: cni_software | Copy the binaries
  ansible.builtin.import_tasks: fetch_software.yml

- name: cni_software | Install the plugins
  quorum.kubeadm.bundle_files:
    source: "{{ kube_bundle_dir }}"
    kube_version: "{{ kube_version }}"
    roles: "{{ __cluster.software_roles[inventory_hostname] }}"
    # These are all the binaries in /opt/cni/bin.
    only:
      [bandwidth, bridge, dhcp, firewall, flannel, host-device, host-local, ipvlan, loopback, macvlan, portmap, ptp,
       sbr, static, tap, tuning, vlan, vrf]

- name: cni_software | Import the images
  ansible.builtin.import_tasks: load_images.yml

- name: cni_software | Prepare the host for Calico
  ansible.builtin.include_tasks: calico_host.yml
  when: kube_cni == 'calico'

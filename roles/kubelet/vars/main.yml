---
__kubelet_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ kubelet_os_family ~ '.yml') | from_yaml }}"

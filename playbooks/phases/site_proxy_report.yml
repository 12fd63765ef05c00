---
# Internal: a phase of site. Names the nodes whose local proxy lacks a new control plane. It precedes verify, which may fail on them.

- name: Proxies | Report the nodes that keep the previous control plane nodes
  hosts: "{{ groups['kube_site_present'] + groups['kube_site_other_proxies'] if 'kube_site_other_proxies' in groups else [] }}"
  gather_facts: false
  tasks:
    - name: Proxies | Report them
      quorum.kubeadm.step:
        name: proxy_report
        args:
          missed: "{{ groups['kube_site_other_proxies'] | difference(groups['kube_site_updated_proxies'] | default([])) | sort }}"
      run_once: true

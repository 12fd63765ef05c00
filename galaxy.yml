---
namespace: quorum
name: kubeadm
version: 0.1.0
readme: README.md
authors:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description: Highly available Kubernetes clusters built and operated with kubeadm.
license:
  - GPL-3.0-or-later
tags:
  - kubernetes
  - kubeadm
  - etcd
  - infrastructure
  - linux
dependencies: {}
repository: https://github.com/quorum-kubeadm/quorum.kubeadm
build_ignore:
  - .*
  # An inventory in the checkout has its administrator's kubeconfig there.
  - "*/.kube"
  - "*.retry"
  - "*.tar.gz"
  - Makefile
  - ansible.cfg
  - inventories
  - maintenance
  - molecule
  - pyproject.toml
  - requirements
  - site.yml
  # Of these only the pages that others link to.
  - __pycache__
  - "*/__pycache__"
  - docs/generate.py
  - docs/reference
  - bench/*.py
  - bench/*.sh
  - bench/baseline
  - lab/*.py
  - lab/go
  - lab/node
  - lab/publisher
  - lab/rocky9
  - lab/test-images
  - lab/vm-files
  - tests/[!f]*
  - tests/faults/*.py
  - tests/faults/results

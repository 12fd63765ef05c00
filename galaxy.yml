---
namespace: quorum
name: kubeadm
version: 0.5.0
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
  - __pycache__
  - "*/__pycache__"
  - "*.retry"
  - "*.tar.gz"
  - extensions
  - mkdocs.yml
  - molecule
  - pyproject.toml
  - site.yml
  # `make install` works in the unpacked archive, with the Makefile, ansible.cfg, and the other files of requirements/.
  - requirements/pythons.txt
  - requirements/test.txt
  # init writes the user's inventory here.
  - cluster
  # Only inventories/example-* ships: any other inventory in a checkout may hold secrets. Patterns cannot be negated, so
  # each line excludes the names that first differ from "example-" at one position.
  - inventories/[!e]*
  - inventories/e[!x]*
  - inventories/ex[!a]*
  - inventories/exa[!m]*
  - inventories/exam[!p]*
  - inventories/examp[!l]*
  - inventories/exampl[!e]*
  - inventories/example[!-]*
  # A run writes the admin kubeconfig and the drill reports next to its inventory.
  - "*/.kube"
  - "*/.drills"
  - inventories/*/.*
  - inventories/*kubeconfig*
  - inventories/*.conf
  # From these directories, only the pages that the manual links to are shipped.
  - docs/generate.py
  - docs/reference
  - bench/*.py
  - bench/*.sh
  - bench/baseline
  - bench/results
  - lab/*.py
  - lab/addon-patches
  - lab/go
  - lab/node
  - lab/upstream
  - lab/rocky9
  - lab/sid-files
  - lab/test-images
  - lab/vm-files
  - maintenance/[!R]*
  - tests/[!fR]*
  - tests/*.py
  - tests/faults/[!FR]*

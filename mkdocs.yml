---
site_name: quorum.kubeadm
site_description: Highly available Kubernetes clusters built and operated with kubeadm
repo_url: https://github.com/quorum-kubeadm/quorum.kubeadm
edit_uri: edit/main/docs/
site_dir: .build/site
strict: true

theme:
  name: material
  # Web fonts would come from a CDN, which an air-gapped reader cannot reach.
  font: false
  features: [content.code.copy, navigation.sections, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

hooks:
  - docs/reference/site_links.py
  - docs/reference/redirects.py

exclude_docs: |
  /generate.py
  /reference/
  __pycache__/

markdown_extensions:
  - toc:
      permalink: true
  # Renders code blocks inside numbered steps.
  - pymdownx.superfences

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

nav:
  - Get started:
      - Overview: index.md
      - test-status.md
      - requirements.md
      - install.md
      - example.md
      - adopt.md
      - adopt-installers.md
      - applications.md
      - topologies.md
  - Configure:
      - configuration.md
      - control-plane.md
      - kubelet.md
      - pod-network.md
      - dns.md
      - addons.md
      - addon-recipes.md
      - sources.md
      - security.md
  - Operate:
      - runs.md
      - nodes.md
      - endpoint.md
      - upgrade.md
      - patching.md
      - maintenance.md
      - drains.md
      - unfinished.md
      - drift.md
      - certificates.md
      - own-ca.md
      - ca-rotation.md
      - encryption.md
      - backups.md
      - monitoring.md
      - logs.md
      - drills.md
      - teams.md
  - Recover:
      - troubleshooting.md
      - diagnosis.md
      - alerts.md
      - disaster-recovery.md
  - Reference:
      - playbooks.md
      - variables.md
      - variables-roles.md
      - modules.md
      - addon-catalog.md
      - addon-format.md
      - bundle-format.md
      - hosts.md
      - security-reference.md
      - measurements.md
      - releases.md
  - Contribute:
      - architecture.md
      - design.md
      - extending.md

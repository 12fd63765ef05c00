# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths of the files that configure a host's package repositories and registry mirrors."""

from __future__ import annotations

NAME = "quorum-kubernetes"
# Appears in every file that this collection manages. A reset uses it to recognize those files.
KEPT = "Kept by quorum.kubeadm."
# The first line of every hosts.toml and repository file that any version of this collection has written.
MARK = f"# {KEPT}"
CERTS_D = "/etc/containerd/certs.d"
CA_PATH = f"/etc/ssl/certs/{NAME}-source.pem"
APT_SOURCE = f"/etc/apt/sources.list.d/{NAME}.sources"
APT_KEY = f"/etc/apt/keyrings/{NAME}.asc"
APT_PREFERENCES = f"/etc/apt/preferences.d/{NAME}"
APT_AUTH = f"/etc/apt/auth.conf.d/{NAME}.conf"
APT_SETTINGS = f"/etc/apt/apt.conf.d/90{NAME}"
DNF_SOURCE = f"/etc/yum.repos.d/{NAME}.repo"
DNF_KEY = f"/etc/pki/rpm-gpg/{NAME}.asc"

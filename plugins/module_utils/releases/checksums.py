# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""SHA-256 checksums of release files, by upstream URL.

`python3 -m maintenance.checksums` verifies this table against upstream and adds new files. For a file that is not
listed, the user can supply a checksum; otherwise the upstream checksum file is used.
"""

from __future__ import annotations

CHECKSUMS: dict[str, str] = {
    "https://dl.k8s.io/release/v1.34.4/bin/linux/amd64/kubeadm": (
        "b967f1fa0e36621c402d38bb560eb4a943954d5cf5a00e5150842f6f5da73455"
    ),
    "https://dl.k8s.io/release/v1.34.4/bin/linux/amd64/kubectl": (
        "d50c359d95e0841eaad08ddc27c7be37cba8fdccfba5c8e2ded65e121ff112db"
    ),
    "https://dl.k8s.io/release/v1.34.4/bin/linux/amd64/kubelet": (
        "03b8fea715a7ef82eeaf518dee34c72670c57cc7bc40dc1320c04fbf4f15172f"
    ),
    "https://dl.k8s.io/release/v1.34.4/bin/linux/arm64/kubeadm": (
        "d8028b7e8c8d6c9b3fc3da6bc88d4d0cfb33df1b4b026a7d6e8c35d1471c9f6e"
    ),
    "https://dl.k8s.io/release/v1.34.4/bin/linux/arm64/kubectl": (
        "5b982c0644ab1e27780246b9085a5886651b4a7ed86243acbb2bacc1bea01dda"
    ),
    "https://dl.k8s.io/release/v1.34.4/bin/linux/arm64/kubelet": (
        "c78845473c434ee85a2444eeab87f8b20f524e3ab6854a078f79468f44aad8f5"
    ),
    "https://dl.k8s.io/release/v1.37.3/bin/linux/amd64/kubectl": (
        "9a1b55af2795b25dd288dbef62387db9b5530087ab918d28c6ad067f2e3cb07c"
    ),
    "https://dl.k8s.io/release/v1.37.3/bin/linux/arm64/kubectl": (
        "da160b41491cc5c5e575d78bb665810fb900f70fad666d834094b24ec56d304f"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.3.7/containerd-2.3.7-linux-amd64.tar.gz": (
        "09a1b669ac6d21e7e24c3c33a9805b48987ba5845e8d88f039c47013a0c0025c"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.3.7/containerd-2.3.7-linux-arm64.tar.gz": (
        "e08530c6c8a23c612606da5d2832aed9bed8fc7f8c1b41df0f148a701b931d69"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.4.2/containerd-2.4.2-linux-amd64.tar.gz": (
        "35880c1dd4627e8ce56526bfabb39c144e83458ffdb197ce6f05d17d94d7d91e"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.4.2/containerd-2.4.2-linux-arm64.tar.gz": (
        "fdfab81a86192ddb8165d72f116ec985485c9e12505e323c4f4579c48020f276"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.4.2/containerd-static-2.4.2-linux-amd64.tar.gz": (
        "da656542e754c699a0f438eab925e6ffdbd6346a4428e659f83dc058f04dcffe"
    ),
    "https://github.com/containerd/containerd/releases/download/v2.4.2/containerd-static-2.4.2-linux-arm64.tar.gz": (
        "37b84b9534533672528141b9d815f58621a2fe5deee2daa84317800255756689"
    ),
    "https://github.com/containernetworking/plugins/releases/download/v1.9.1/cni-plugins-linux-amd64-v1.9.1.tgz": (
        "b98f74a0f8522f0a83867178729c1aa70f2158f90c45a2ca8fa791db1c76b303"
    ),
    "https://github.com/containernetworking/plugins/releases/download/v1.9.1/cni-plugins-linux-arm64-v1.9.1.tgz": (
        "56171987d3947707c3563db2f4001bccaf50fd63468611b9f3cbecb1375ee7ec"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.5.32/etcd-v3.5.32-linux-amd64.tar.gz": (
        "83532f9290ee89106c4c9d0467220f65623c1faadaab800d727f7beccce4d7dd"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.5.32/etcd-v3.5.32-linux-arm64.tar.gz": (
        "89f3ec49bc026c77ab5862c34f0623f09b48ec75e659082c92829669c6e36b3c"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.5.33/etcd-v3.5.33-linux-amd64.tar.gz": (
        "5025b5b24d81a9616b6e284ccd439b9a3df055ef8fdcdc142af3ec8f6a3b3c95"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.5.33/etcd-v3.5.33-linux-arm64.tar.gz": (
        "0764c5c0acef155f4bfa0487791cc5776adef66315bf16ec0653883bfd463a90"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.14/etcd-v3.6.14-linux-amd64.tar.gz": (
        "ffe840ff9295808e88cce2794a18a5ac87f12a5203c8314d0bf6aa119b41bac5"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.14/etcd-v3.6.14-linux-arm64.tar.gz": (
        "fa1b80565ee6fc2df1ae6f57a508b221f3ecc7d591c317c581cd8281b0842b3e"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz": (
        "c8c0d96d8292ef085deabbf735e9561d3d396768e4d606df005aa25964f21911"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.16/etcd-v3.6.16-linux-arm64.tar.gz": (
        "ad756ff27ba21e3488cfb84d00f3f4ad8d9b60a93e20f5be5b230a4aab1dc053"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.5/etcd-v3.6.5-linux-amd64.tar.gz": (
        "66bad39ed920f6fc15fd74adcb8bfd38ba9a6412f8c7852d09eb11670e88cac3"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.6.5/etcd-v3.6.5-linux-arm64.tar.gz": (
        "7010161787077b07de29b15b76825ceacbbcedcb77fe2e6832f509be102cab6b"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-linux-amd64.tar.gz": (
        "5dfa9cc3b3ce3b4b491fbcc2057d3daa166bcc6676f743fcd20f8e5760cb9775"
    ),
    "https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-linux-arm64.tar.gz": (
        "ce4c08f5f43d99f0d1993552ce2906829c0366077a97e5e52529337f151a29fb"
    ),
    "https://github.com/opencontainers/runc/releases/download/v1.5.2/runc.amd64": (
        "599f6f94ff8c5057241eff0d54c3c74f95c34935b6457b33fe545defc61e9488"
    ),
    "https://github.com/opencontainers/runc/releases/download/v1.5.2/runc.arm64": (
        "d10ecae898361832a059be2089bab92d158aec54661b18ed7346ed79628b46b0"
    ),
}

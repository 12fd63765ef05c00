#!/usr/bin/env bash
# Turns a hosted runner into a fresh machine that can log in to itself: prepare-runner.sh ADDRESS
# It deletes Docker, Podman and their data.
set -euo pipefail

if [ "${GITHUB_ACTIONS:-}" != true ] || [ "${RUNNER_ENVIRONMENT:-}" != github-hosted ]; then
    echo "This script deletes Docker and its data, so it runs only on GitHub's hosted runners." >&2
    exit 1
fi
address=${1:?name the IP address of this runner}

apt_get() {
    # needrestart could restart the service that runs this job.
    sudo env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get --yes --quiet "$@"
}

mapfile -t packages < <(dpkg-query --show --showformat '${Package}\n' |
    grep -E '^(docker|moby-|containerd|containernetworking-plugins$|podman|buildah$|runc$|kubectl$)')
apt_get update
apt_get purge "${packages[@]}"
apt_get install openssh-server python3-venv
sudo rm -rf /etc/cni/net.d /etc/containerd /var/lib/containerd /var/lib/docker /usr/local/bin/kubectl
# Docker leaves its bridge, and a policy that drops forwarded packets.
[ ! -e /sys/class/net/docker0 ] || sudo ip link delete docker0
sudo iptables --policy FORWARD ACCEPT

sudo ssh-keygen -A
sudo systemctl start ssh
# sshd ignores the keys in a home directory that others can write to.
chmod go-w ~
install -d -m 700 ~/.ssh
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
cat ~/.ssh/id_ed25519.pub >>~/.ssh/authorized_keys
chmod 600 ~/.ssh/authorized_keys
echo "$address $(cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub)" >>~/.ssh/known_hosts
ssh -o BatchMode=yes "$address" sudo true

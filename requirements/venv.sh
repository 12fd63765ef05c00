#!/usr/bin/env bash
# Creates a virtual environment from the pinned requirements and links it into the checkout. Environments are cached by
# the hash of their requirements, so a fresh clone reuses an existing one.
#
#   venv.sh run                   run.txt, at the versions of newest.txt if Python allows, linked as .venv (make install)
#   venv.sh test                  test.txt, linked as .venv (make venv)
#   venv.sh newest                newest.txt, linked as .build/newest
#   venv.sh newest --available    only checks that a suitable Python exists or can be installed
#
# Several checkouts may share a cached environment, so nothing in it names a checkout. .venv is a link to .build/venv,
# which has links to the cached files, and this checkout's own bin/activate.
#
# It also runs on macOS, which has bash 3.2 and neither sha256sum nor flock.
set -euo pipefail
cd "$(dirname "$0")/.."
kind=${1:?name the environment: run, test or newest}
cache="${XDG_CACHE_HOME:-${HOME:-$(getent passwd "$(id -u)" | cut -d: -f6)}/.cache}/quorum-kubeadm"

fail() {
    echo "venv: $*" >&2
    exit 1
}

# Prints the first of the given interpreters that is at least Python 3.$1 and can create virtual environments.
find_python() {
    local minor=$1 candidate
    shift
    for candidate in "$@"; do
        if "$candidate" -c "import ensurepip, sys, venv; sys.exit(sys.version_info < (3, $minor))" 2>/dev/null; then
            echo "$candidate"
            return
        fi
    done
    return 1
}

# Prints how to get a suitable Python on this system.
python_advice() {
    local ID="" ID_LIKE="" VERSION_ID=""
    # shellcheck source=/dev/null # it belongs to the user's system
    [ ! -r "${OS_RELEASE:-/etc/os-release}" ] || . "${OS_RELEASE:-/etc/os-release}"
    case "$(uname -s) $ID $VERSION_ID $ID_LIKE" in
    Darwin*) echo "Run: brew install python@3.13" ;;
    *"ubuntu 22.04"*) echo "Run: sudo apt update && sudo apt install python3.11-venv" ;;
    *"ubuntu 20.04"* | *"debian 11"*) echo "This release of $ID has none, so use a newer one." ;;
    *debian* | *ubuntu*) echo "Run: sudo apt update && sudo apt install python3-venv" ;;
    *rhel* | *fedora*) echo "Run: sudo dnf install python3.12" ;;
    *) echo "Install it with your package manager." ;;
    esac
}

# Writes .build/venv for the cached environment $1.
write_checkout_environment() {
    local cached=$1 own=.build/venv path name
    rm -rf "$own"
    mkdir -p "$own/bin" "$own/commands"
    for path in "$cached"/*; do
        [ "$path" = "$cached/bin" ] || ln -s "$path" "$own/"
    done
    ln -s "$cached"/bin/* "$own/bin/"
    # Writing through this link would change the cached file.
    rm -f "$own/bin/activate"
    {
        printf '. %s\n_quorum_kubeadm_root=%s\n' "$(quoted "$cached/bin/activate")" "$(quoted "$PWD")"
        cat <<'END'
# bash and zsh know this file's path, which is right even if the checkout has been moved or copied.
_quorum_kubeadm_file=${BASH_SOURCE:-$0}
case $_quorum_kubeadm_file in
*.venv/bin/activate) _quorum_kubeadm_root=$(CDPATH="" cd "${_quorum_kubeadm_file%.venv/bin/activate}." >/dev/null && pwd) ;;
esac
unset _quorum_kubeadm_file
PATH="$_quorum_kubeadm_root/.build/venv/commands:$PATH"
[ -z "${BASH_VERSION:-}${ZSH_VERSION:-}" ] || . "$_quorum_kubeadm_root/requirements/completion.sh"
END
    } >"$own/bin/activate"
    # An exported ANSIBLE_CONFIG would override the ansible.cfg of the user's own projects, so each command decides.
    for name in ansible ansible-config ansible-doc ansible-inventory ansible-playbook; do
        cat >"$own/commands/$name" <<'END'
#!/bin/sh
# Runs Ansible with this checkout's collection and ansible.cfg, unless the user has chosen another one.
root=${0%/.build/venv/commands/*}
[ -e ansible.cfg ] || export ANSIBLE_CONFIG="${ANSIBLE_CONFIG:-$root/ansible.cfg}"
# Ansible looks here after the configured paths.
export PYTHONPATH="${PYTHONPATH:+$PYTHONPATH:}$root/.build/collections"
exec "$root/.build/venv/bin/${0##*/}" "$@"
END
        chmod +x "$own/commands/$name"
    done
}

quoted() {
    printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"
}

if [ "$kind" = run ]; then
    # Without ansible.cfg, the first playbook would not be found.
    if [ -z "${ANSIBLE_CONFIG:-}" ] && [ -n "$(find . -prune -perm -002)" ]; then
        fail "Ansible ignores ansible.cfg in $PWD, because every user can write to that directory.
Run: chmod o-w .
On a Windows drive in WSL, such as /mnt/c, move the directory into your Linux home instead."
    fi
    if [ -e .venv ] && [ ! -L .venv ]; then
        fail "$PWD/.venv was not created by make install. Move it away, or install into it: .venv/bin/pip install -r requirements/run.txt"
    fi
    if [ -e .venv/bin/pytest ]; then
        echo "venv: keeping the test tools in .venv. To install without them, run: rm .venv && make install"
        kind="test"
    fi
elif [ ! -e "requirements/$kind.txt" ]; then
    fail "the tests and the lab need a Git checkout. In the archive, only make install works."
fi

# Prefer the distribution's Python. It is built with profile-guided optimization and loads a playbook in 3.0 s, not 3.5 s.
# Next come the versions that the oldest ansible-core supports officially.
candidates=(/usr/bin/python3 python3.13 python3.12 python3.11 python3 python3.14)
packages=(-r "requirements/$kind.txt")
mkdir -p "$cache" .build

if [ "$kind" = newest ]; then
    link=.build/newest
    requirements=(requirements/newest.txt)
    conda="$cache/python-3.13"
    candidates+=("$conda/bin/python")
    [ -z "${NEWEST_PYTHON:-}" ] || candidates=("$NEWEST_PYTHON")
    if [ "${2:-}" = --available ]; then
        find_python 13 "${candidates[@]}" >/dev/null || command -v micromamba >/dev/null
        exit
    fi
    if ! find_python 13 "${candidates[@]}" >/dev/null && [ -z "${NEWEST_PYTHON:-}" ] && command -v micromamba >/dev/null; then
        echo "venv: installing Python 3.13 from conda-forge into $conda"
        micromamba create --yes --quiet --prefix "$conda" --channel conda-forge python=3.13
    fi
    python=$(find_python 13 "${candidates[@]}") ||
        fail "the newest ansible-core needs Python 3.13 or newer. Set NEWEST_PYTHON=/path/to/python3.13, or install micromamba."
else
    link=.venv
    requirements=(requirements/run.txt)
    [ "$kind" = run ] || requirements+=(requirements/test.txt)
    [ -z "${PYTHON:-}" ] || candidates=("$PYTHON")
    # Only the tests install system packages, because they run on fresh CI machines.
    if [ "$1" = test ] && ! find_python 11 "${candidates[@]}" >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
        echo "venv: installing python3 and python3-venv"
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends python3 python3-venv </dev/null >/dev/null
    fi
    python=$(find_python 11 "${candidates[@]}") ||
        fail "found no Python 3.11 or newer with the venv module${PYTHON:+ at $PYTHON}.
$(python_advice)
If you have one elsewhere, add PYTHON=/path/to/python3 to the make command."
    if [ "$kind" = run ] && newer=$(find_python 13 "${candidates[@]}"); then
        python=$newer
        requirements+=(requirements/newest.txt)
        # shellcheck disable=SC2207 # word splitting - the names have no spaces, and bash 3.2 has no mapfile
        packages=(-c requirements/newest.txt $(sed -n 's/==.*//p' requirements/run.txt))
    fi
fi

key=$(cat "${requirements[@]}" | "$python" -c '
import hashlib, sys
print(hashlib.sha256(sys.stdin.buffer.read() + f"{sys.version} {sys.base_prefix}\n".encode()).hexdigest()[:16])')
home="$cache/venv-$key"

# The lock belongs to the open file, so it lasts until this script exits.
exec 9>"$home.lock"
"$python" -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)'
if [ ! -e "$home/.complete" ]; then
    echo "venv: installing the pinned requirements into $home (about a minute)"
    rm -rf "$home"
    "$python" -m venv "$home"
    "$home/bin/pip" install --quiet --disable-pip-version-check --no-input "${packages[@]}" ||
        fail "pip could not install requirements/$kind.txt. Behind a proxy, set HTTPS_PROXY or PIP_INDEX_URL. Then run make again."
    touch "$home/.complete"
fi
target=$home
if [ "$link" = .venv ]; then
    target=.build/venv
    # Every make target runs this script, possibly while another one uses the environment.
    stamp="$home $PWD $(cksum <requirements/venv.sh)"
    if [ "$(cat "$target/.stamp" 2>/dev/null || true)" != "$stamp" ]; then
        write_checkout_environment "$home"
        echo "$stamp" >"$target/.stamp"
    fi
fi
if [ "$(readlink "$link" || true)" != "$target" ]; then
    rm -rf "$link"
    ln -s "$target" "$link"
fi

#!/usr/bin/env bash
# Usage, as root: clean-root.sh DIRECTORY COMMAND...
#
# Runs COMMAND as an ordinary user, in a fresh clone of this checkout, on a minimal Debian that holds only Node.js, git and the packages
# that the install page names. The root is created in DIRECTORY unless it is there already. LENJ_DEBIAN_RELEASE selects another release.
# It shares the host's kernel, network and download settings, and nothing else. Processes that outlive COMMAND fail it, and are killed.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/../.." && pwd)
root=$(realpath -m "$1")
shift

create() {
  local packages npm
  packages=$(sed -n 's/^| Debian, Ubuntu | `sudo apt-get install \([^`]*\)`.*/\1/p' "$checkout/docs/how-to/install.md")
  [ -n "$packages" ] || { echo "docs/how-to/install.md names no Debian packages" >&2; exit 2; }
  echo "[clean root] installing Debian with: git $packages"
  # Node.js links to libatomic. In its own mount namespace, so that an interruption leaves nothing mounted. apt takes its proxy settings from the host.
  unshare --mount --propagation private mmdebstrap --quiet --variant=minbase --include="git libatomic1 $packages" \
    --dpkgopt=force-unsafe-io --aptopt="$(apt-config dump | grep -i '^Acquire::https\?::Proxy' || echo '# no proxy')" \
    "${LENJ_DEBIAN_RELEASE:-bookworm}" "$root"

  npm=$(dirname "$(dirname "$(realpath "$(command -v npm)")")")
  install -D "$(command -v node)" "$root/usr/local/bin/node"
  mkdir -p "$root/usr/local/lib/node_modules"
  cp -aL "$npm" "$root/usr/local/lib/node_modules/npm"
  for name in npm npx; do ln -s "../lib/node_modules/npm/bin/$name-cli.js" "$root/usr/local/bin/$name"; done
  cp -L /etc/hosts /etc/resolv.conf "$root/etc/"
  [ -z "${NODE_EXTRA_CA_CERTS:-}" ] || install -m 644 "$NODE_EXTRA_CA_CERTS" "$root/etc/extra-ca.crt"
  chroot "$root" useradd --create-home --shell /bin/bash user

  # What a commit of the working tree would hold.
  mkdir "$root/srv/lenj"
  git -C "$checkout" ls-files -z --cached --others --exclude-standard |
    tar -C "$checkout" --null --files-from=- --ignore-failed-read -cf - | tar -C "$root/srv/lenj" -xf -
  chroot "$root" chown -R user: /srv/lenj
  enter sh -ec 'cd /srv/lenj; git init -q -b main; git add --all --force; git -c user.name=user -c user.email=user@localhost commit -qm lenj
    git clone -q /srv/lenj ~/lenj'
}

# A chroot would not do: the kernel refuses user namespaces there. The shell stays as PID 1, to reap and to see what is left.
enter() {
  local settings=(HOME=/home/user USER=user LANG=C.UTF-8 PATH=/usr/local/bin:/usr/bin:/bin LENJ_EGRESS=off LENJ_PULL_THROUGH=off)
  settings+=("npm_config_registry=$(npm config get registry)" npm_config_update_notifier=false)
  [ ! -e "$root/etc/extra-ca.crt" ] || settings+=(NODE_EXTRA_CA_CERTS=/etc/extra-ca.crt)
  for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY; do [ -z "${!name:-}" ] || settings+=("$name=${!name}"); done
  unshare --mount --propagation private --pid --fork --kill-child bash -ec '
    mount --bind "$0" "$0"
    cd "$0"
    mount -t proc proc proc
    mount --rbind /sys sys
    mount --rbind /dev dev
    # With the mode that udev gives it on Debian.
    [ ! -e dev/net/tun ] || { mount -t tmpfs -o mode=755 net dev/net && mknod -m 666 dev/net/tun c 10 200; }
    mount -t tmpfs -o mode=755 run run
    pivot_root . mnt
    hash -r
    umount --lazy /mnt
    cd /home/user/lenj 2> /dev/null || cd /
    setpriv --reuid user --regid user --init-groups env -i "$@"
    for _ in {1..100}; do
      left=(/proc/[0-9]*)
      [ ${#left[@]} -gt 1 ] || exit 0
      sleep 0.1
    done
    echo "[clean root] these processes were left running:" >&2
    for process in "${left[@]:1}"; do tr "\0" " " < "$process/cmdline" >&2; echo >&2; done
    exit 1' "$root" "${settings[@]}" "$@"
}

[ -e "$root" ] || create
enter "$@"

#!/bin/sh
# Runs a command of this checkout as an ordinary user of a private Docker engine. Usage, as root: test-engine.sh COMMAND...
#
# The engine runs in network, mount and PID namespaces that end with the command, so it never touches the host's network. As on Docker
# Desktop, the user reaches containers only through published ports. The command runs in a view of the checkout that the user can read.
# $HOME/lenj is the installed package, and $LENJ_BASE_IMAGE is made of this host's binaries, so no registry is needed.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
export PATH="$PATH:/usr/sbin:/sbin"
compose=${LENJ_COMPOSE:-docker-compose}

if [ "$1" != inside ]; then
  for binary in dockerd "$compose" nft ip tc strace unshare setpriv; do
    command -v "$binary" > /dev/null || { echo "test-engine.sh: the command $binary is missing" >&2; exit 1; }
  done
  work=$(mktemp -d /tmp/lenj-compose-XXXXXX)
  group=lenj-$(basename "$work" | tr 'A-Z' 'a-z')
  child=
  clean() {
    trap '' INT TERM
    [ -z "$child" ] || { kill -KILL "$child" 2> /dev/null || true; wait "$child" 2> /dev/null || true; }
    # The kernel empties the groups moments after their last process is gone.
    for _ in $(seq 100); do
      find /sys/fs/cgroup -depth -type d -path "*/$group*" -exec rmdir {} + 2> /dev/null || true
      [ -n "$(find /sys/fs/cgroup -type d -name "$group" 2> /dev/null | head -n 1)" ] || break
      sleep 0.1
    done
    rm -rf --one-file-system "$work"
  }
  trap clean EXIT
  trap 'exit 130' INT TERM
  unshare --net --mount --pid --fork --kill-child=SIGKILL --mount-proc --propagation private "$0" inside "$work" "$group" "$@" &
  child=$!
  # For a caller that enters the engine's network namespace.
  echo "$child" > "$work/engine.pid"
  wait "$child" && status=0 || status=$?
  child=
  exit "$status"
fi

work=$2
group=$3
shift 3
umask 022
docker_group=64999
mount -t tmpfs -o mode=755 tmpfs /run
ip link set lo up
chmod 755 "$work"
mkdir -p "$work/bin" "$work/checkout" "$work/home/tmp" "$work/home/.docker/cli-plugins"
mount --bind -o ro "$here/.." "$work/checkout"
# The client that belongs to the engine.
ln -s "${LENJ_DOCKER:-/usr/bin/docker}" "$work/bin/docker"
cp "$(command -v "$compose")" "$work/home/.docker/cli-plugins/docker-compose"
export PATH="$work/bin:$PATH" DOCKER_HOST="unix://$work/docker.sock" DOCKER_CONFIG="$work/config"

# The CPU weight of a lab, which has one share for its control plane and one for its nodes. More would starve a lab that runs beside it.
if [ -e /sys/fs/cgroup/cpu/cpu.shares ]; then
  mkdir "/sys/fs/cgroup/cpu/$group"
  echo 2048 > "/sys/fs/cgroup/cpu/$group/cpu.shares"
elif grep -qsw cpu /sys/fs/cgroup/cgroup.subtree_control; then
  mkdir "/sys/fs/cgroup/$group"
  echo 200 > "/sys/fs/cgroup/$group/cpu.weight"
fi

# test.sh starts a name server at the address of --dns.
dockerd --host="$DOCKER_HOST" --data-root="$work/data" --exec-root="$work/exec" --pidfile="$work/docker.pid" --cgroup-parent="/$group" \
  --group=$docker_group --dns=192.0.2.53 --storage-driver=overlay2 --log-level=warn > "$work/dockerd.log" 2>&1 &
engine=$!
ip address add 192.0.2.53/32 dev lo
echo 53 > /proc/sys/net/ipv4/ip_unprivileged_port_start
nft "add table ip lenj_test; add chain ip lenj_test output { type filter hook output priority -200; };
  add rule ip lenj_test output meta skuid $(id -u nobody) ip daddr 10.0.0.0/8 meta l4proto tcp drop"
"$here/stage.sh" "$work/home/lenj"
until docker version > /dev/null 2>&1; do
  kill -0 "$engine" 2> /dev/null || { cat "$work/dockerd.log" >&2; exit 1; }
  sleep 0.1
done
"$here/machine-rootfs.sh" | docker import - lenj-base:local > /dev/null
[ -z "${LENJ_IMAGE_ARCHIVE:-}" ] || docker load --quiet --input "$LENJ_IMAGE_ARCHIVE"

chown -Rh nobody: "$work/home"
cd "$work/checkout"
setpriv --reuid nobody --regid "$(id -g nobody)" --groups $docker_group env -i HOME="$work/home" TMPDIR="$work/home/tmp" PATH="$PATH" \
  DOCKER_HOST="$DOCKER_HOST" DOCKER_BUILDKIT=0 LENJ_BASE_IMAGE=lenj-base:local \
  LENJ_EGRESS=off LENJ_CONTRACT="${LENJ_CONTRACT:-}" ${LENJ_IMAGE_ARCHIVE:+LENJ_IMAGE=lenj:local} "$@" \
  || { echo "--- dockerd" >&2; tail -n 10 "$work/dockerd.log" >&2; exit 1; }

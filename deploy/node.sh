#!/bin/sh
# A node in a container without --privileged: its own view of cgroups and mounts, then runtime, kubelet and proxy, each started
# again when it ends. Killing the container is pulling the node's plug; what is on its volume stays.
set -eu

if [ "${1:-}" != inside ]; then
  # Engines start containers with cgroups and /proc/sys read-only; in namespaces of its own SYS_ADMIN may mount them anew.
  exec unshare --cgroup --mount --propagation private "$0" inside
fi

mount_cgroups() {
  umount -R /sys/fs/cgroup
  mount -o remount,rw,bind /sys
  if grep -q '^0::' /proc/self/cgroup && ! grep -qv '^0::' /proc/self/cgroup; then
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    # A group that delegates controllers may hold no process itself.
    mkdir -p /sys/fs/cgroup/init
    while read -r pid; do echo "$pid" > /sys/fs/cgroup/init/cgroup.procs || true; done < /sys/fs/cgroup/cgroup.procs
    for controller in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$controller" > /sys/fs/cgroup/cgroup.subtree_control || true; done
    return
  fi
  mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
  while IFS=: read -r _ controllers _; do
    case "$controllers" in
    "") continue ;;
    name=*) directory=${controllers#name=} options=none,$controllers ;;
    *) directory=$controllers options=$controllers ;;
    esac
    mkdir -p "/sys/fs/cgroup/$directory"
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/$directory"
  done < /proc/self/cgroup
}

mount -o remount,rw,bind /proc/sys
mount_cgroups
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/lenj /run/netns /var/lib/lenj/kubelet /var/lib/kubelet /var/lib/lenj/log /var/log
mount --bind /var/lib/lenj/log /var/log
# Storage drivers look for the kubelet here, and what they mount has to reach it.
mount --bind /var/lib/lenj/kubelet /var/lib/kubelet
mount --make-rshared /
echo 0 > /proc/sys/net/ipv4/conf/all/rp_filter

name=$(hostname)
address=$(hostname -i)
# A node whose address the engine chose makes its own credentials: only such a one may write here.
[ ! -w /credentials/kubeconfigs ] \
  || node dist/programs/lab-deploy.js join --state=/credentials --name="$name" --address="$address"
# The kubelet knows pods' names by the cluster's DNS; a packet from this host to a service needs a route before it is rewritten.
ip route add "$SERVICE_RANGE" dev eth0 src "$address"
ip route replace unreachable 169.254.0.0/16
if [ -n "${LENJ_EGRESS:-}" ]; then
  # Docker's gateway is the host.
  ip route show default | while read -r _ _ gateway _; do
    ip route del default
    ip route replace unreachable "$gateway"
  done
fi
# Docker injects the user's proxy into every container. The lab's own addresses are not behind it.
export NO_PROXY="${NO_PROXY:-${no_proxy:-}},$LAB_RANGES"
export no_proxy="$NO_PROXY"
echo "nameserver $CLUSTER_DNS" > /run/lenj/resolv.conf

mirrors=${LENJ_REGISTRY_MIRRORS:-}

stopping=
# The lab's events come from the lines that this and run.sh print.
keep() {
  component=$(echo "$*" | sed 's|.*programs/\([a-z-]*\)\.js.*|\1|')
  while [ -z "$stopping" ]; do
    deploy/run.sh "$@" &
    child=$!
    trap 'stopping=1; kill "$child" 2> /dev/null || true' TERM
    wait "$child" && code=0 || code=$?
    # Interrupted by the signal, `wait` returns before its child has ended.
    if kill -0 "$child" 2> /dev/null; then wait "$child" && code=0 || code=$?; fi
    echo "lenj: $component exited with $code"
    [ -n "$stopping" ] || sleep 1
  done
}

# For volatile volumes. Where the engine refuses the device, a power-off reports them as spared.
[ -e /dev/fuse ] || mknod -m 600 /dev/fuse c 10 229 || true
command_of() { echo "$1" | sed "s/{name}/$name/g; s/{address}/$address/g"; }
# Each line of a command is one argument.
set -f
keep --max-semi-space-size=2 dist/programs/lab-node-agent.js "$address" "$(date +%s%3N)" &
volumes=$!
keep $(command_of "$RUNTIME_COMMAND") --docker-hub-mirror="${mirrors#none}" &
runtime=$!
# The kubelet announces volumes only if the socket is there.
until [ -S /run/lenj/volumes.sock ]; do sleep 0.05; done
keep $(command_of "$KUBELET_COMMAND") &
kubelet=$!
keep $(command_of "$PROXY_COMMAND") &
proxy=$!

trap 'kill "$kubelet" "$proxy" "$runtime" 2> /dev/null || true' TERM INT
wait "$kubelet" "$proxy" "$runtime" || wait "$kubelet" "$proxy" "$runtime" || true
kill "$volumes" && wait "$volumes" || true

# First process of a node: its own mounts, then reaping orphans until it is killed.
# Arguments: node name, cgroup version (0 for none), directory for node-local files, file that says ready.
set -e
# In a user namespace only the program may set it; elsewhere the program may be missing.
hostname "$1" 2>/dev/null || echo "$1" > /proc/sys/kernel/hostname || true
mount -t sysfs sysfs /sys
case "$2" in
1)
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in $5; do
    mkdir "/sys/fs/cgroup/$controller"
    case "$controller" in systemd) options="none,name=systemd" ;; *) options="$controller" ;; esac
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/$controller"
    case "$controller" in *,*) for part in $(echo "$controller" | tr , ' '); do ln -s "$controller" "/sys/fs/cgroup/$part"; done ;; esac
  done ;;
2)
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  for controller in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$controller" > /sys/fs/cgroup/cgroup.subtree_control || true; done ;;
esac
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/lenj/volumes /run/lenj/machine-lib /run/netns "$3/../volumes" "$3/log" "$3/kubelet"
# Volumes are at the same place in every lab, so that a lab made from a snapshot finds its own.
mount --bind "$3/../volumes" /run/lenj/volumes
# Log agents look here for the logs of the node's pods, and for nobody else's.
mount --bind "$3/log" /var/log
# See node-lib.ts.
mount --rbind /var/lib /run/lenj/machine-lib
mount --bind "$3/lib" /var/lib
# See node-disk.ts.
if [ -e "$3/kubelet/lenj-node.disk" ]; then
  mount -t ext4 -o loop "$3/kubelet/lenj-node.disk" /var/lib/kubelet
else
  mount --bind "$3/kubelet" /var/lib/kubelet
fi
# Mounts travel between the node and containers that ask for it. None reaches the host: this namespace began as a private copy.
mount --make-rshared /
echo 1 > /proc/sys/net/ipv4/ip_forward
# What the host learned of the network before the node was powered on does not apply.
echo 0 > /proc/sys/net/ipv4/conf/all/rp_filter || true
: > "$4"
# The shell collects every orphan of the node while it waits for its own child.
while :; do
  sleep 2147483 &
  wait $! || true
done

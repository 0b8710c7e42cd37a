# The first process of a node: assembles the node's file system, then reaps orphans until it is killed.
# Arguments: node name, cgroup version (0 for none), the node's directory, the file that signals readiness, cgroup v1 hierarchies,
# and two lists of calls of the functions below (see node-mounts.ts), which run before and after the node gets its own root.
set -e
umask 022
# In a user namespace only the command may set it; elsewhere the command may be missing.
hostname "$1" 2>/dev/null || echo "$1" > /proc/sys/kernel/hostname || true
mount -t sysfs sysfs /sys
case "$2" in
1)
  mount -t tmpfs tmpfs /sys/fs/cgroup
  (cd /sys/fs/cgroup && mkdir -p . $5)
  for controller in $5; do
    case "$controller" in systemd) options="none,name=systemd" ;; *) options="$controller" ;; esac
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/$controller"
    case "$controller" in *,*) for part in $(echo "$controller" | tr , ' '); do ln -s "$controller" "/sys/fs/cgroup/$part"; done ;; esac
  done ;;
2)
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  for controller in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$controller" > /sys/fs/cgroup/cgroup.subtree_control || true; done ;;
esac

# The host's files are below $host, and the node's below $node.
host= node=/run/root

# share HOST_PATH NODE_PATH
share() {
  if [ ! -e "$node$2" ]; then
    if [ -d "$host$1" ]; then mkdir -p "$node$2"; else mkdir -p "$node${2%/*}/" && touch "$node$2"; fi
  fi
  mount --rbind "$host$1" "$node$2"
}

share_read_only() {
  share "$1" "$2" && { mount -o remount,bind,ro "$node$2" || { umount -l "$node$2"; false; }; }
}

# copy_on_write PATH LOWER_LAYER OPTIONS. With "volatile" (Linux 5.10), a power-off does not sync the host's disk.
# In a user namespace, the kernel rejects a lower layer that has mounts below it.
copy_on_write() {
  mkdir -p "$node$1" "/run/defaults$1" "/run/system/upper$1" "/run/system/work$1"
  options="lowerdir=/run/defaults$1:$2,upperdir=/run/system/upper$1,workdir=/run/system/work$1,index=off$3"
  mount -t overlay -o "$options,volatile" lenj-node "$node$1" 2>/dev/null ||
    mount -t overlay -o "$options" lenj-node "$node$1" 2>/dev/null ||
    share_read_only "$2" "$1"
}

link() {
  [ -e "$node$2" ] || [ -L "$node$2" ] || ln -s "$1" "$node$2"
}

# This /run is scaffolding, and disappears with the host's root.
mount -t tmpfs -o mode=755 tmpfs /run
rm -rf "$3/system/work"
mkdir -p /run/system $node "$3/system/root/run" "$3/../volumes" "$3/log" "$3/kubelet" "$3/manifests" \
  "$3/system/cni" "$3/system/containerd" /run/defaults/etc/kubernetes/manifests /run/defaults/opt/cni/bin
# Without root, only directories of this layer can be written to. One would hide a link of the host's.
find /usr /usr/local -maxdepth 1 -type d -printf '/run/defaults%p\0' | xargs -0 mkdir -p
for path in /etc/cni/net.d /etc/containerd /usr/libexec /usr/local/bin /usr/local/share/ca-certificates; do
  [ "$(readlink -m $path)" != $path ] || mkdir -p /run/defaults$path
done
# Add-ons mount it, and a host without kernel modules has none.
mkdir -p "/run/defaults$(readlink -m /lib/modules)"
echo "$1" > /run/defaults/etc/hostname
echo "$3" | md5sum | cut -c 1-32 > /run/defaults/etc/machine-id
echo "runtime-endpoint: unix:///run/containerd/containerd.sock" > /run/defaults/etc/crictl.yaml
mount --bind "$3/system" /run/system
mount --bind /run/system/root $node
mount -t tmpfs -o mode=755 tmpfs $node/run
mkdir -p $node/run/host $node/run/netns $node/run/containerd $node/run/lenj/home
eval "$6"
cd $node
pivot_root . run/host
cd /
hash -r
host=/run/host node=
eval "$7"
umount -l /run/host
rmdir /run/host

# See node-disk.ts.
if [ -e "$3/kubelet/lenj-node.disk" ]; then
  mount -t ext4 -o loop "$3/kubelet/lenj-node.disk" /var/lib/kubelet
  # A snapshot puts this file beside the disk. See node-images.ts.
  restored=kubelet/restored-images.json
  if [ -e "$3/$restored" ] && cp "$3/$restored" "/var/lib/$restored" && sync "/var/lib/$restored"; then rm "$3/$restored"; fi
fi
# Mounts propagate between the node and containers that request it. None reaches the host: this namespace began as a private copy.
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

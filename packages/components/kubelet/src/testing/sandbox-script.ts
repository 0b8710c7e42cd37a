/**
 * Shell program that runs its arguments as the first process of a node sandbox: own network, mount, pid, uts, ipc and
 * cgroup namespaces, and a cgroup of its own that looks like a host's root. $1 names the node sandbox. With NODE_SANDBOX_INIT=systemd
 * in the environment, systemd is the first process, and they run beside it.
 */
export const nodeSandboxScript = `
set -e
name=$1; shift
leave=
if [ ! -e /sys/fs/cgroup/cgroup.controllers ]; then
  for c in /sys/fs/cgroup/*; do
    [ -w "$c/cgroup.procs" ] || continue
    mkdir -p "$c/lenj-$name"
    if [ -e "$c/cpuset.cpus" ]; then
      for f in cpuset.cpus cpuset.mems; do cat "$c/$f" > "$c/lenj-$name/$f"; done
    fi
    echo $$ > "$c/lenj-$name/cgroup.procs"
  done
else
  for c in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$c" > /sys/fs/cgroup/cgroup.subtree_control || true; done
  mkdir -p "/sys/fs/cgroup/lenj-$name/init"
  echo $$ > "/sys/fs/cgroup/lenj-$name/cgroup.procs"
  # A group that hands controllers down may hold no process.
  leave="echo \\$\\$ > /sys/fs/cgroup/lenj-$name/init/cgroup.procs;"
fi
exec unshare --cgroup sh -c "$leave"' exec "$@"' sh unshare --net --mount --uts --ipc --pid --fork --kill-child=SIGKILL --mount-proc --propagation private sh -c '
set -e
name=$1; shift
hostname "$name"
ip link set lo up
echo 1 > /proc/sys/net/ipv4/ip_forward
controllers=$(cd /sys/fs/cgroup && ls)
unified=$([ -e /sys/fs/cgroup/cgroup.controllers ] && echo yes || true)
hasSecurity=$([ -d /sys/kernel/security/apparmor ] && echo yes || true)
mount -t sysfs sysfs /sys
[ -z "$hasSecurity" ] || mount -t securityfs securityfs /sys/kernel/security
if [ -n "$unified" ]; then mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for c in $controllers; do
    case $c in unified|systemd|cpu|cpuacct|cpuset|memory|devices|freezer|blkio|pids|hugetlb|perf_event|net_cls|net_prio|cpu,cpuacct) ;; *) continue;; esac
    mkdir /sys/fs/cgroup/$c
    case $c in
      unified) mount -t cgroup2 cgroup2 /sys/fs/cgroup/$c 2>/dev/null || rmdir /sys/fs/cgroup/$c ;;
      systemd) mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/$c 2>/dev/null || rmdir /sys/fs/cgroup/$c ;;
      *) mount -t cgroup -o $c cgroup /sys/fs/cgroup/$c 2>/dev/null || rmdir /sys/fs/cgroup/$c ;;
    esac
  done
fi
mount -t tmpfs tmpfs /run
# Where libcni keeps notes of pods.
mkdir -p /var/lib/cni; mount -t tmpfs tmpfs /var/lib/cni
[ "$NODE_SANDBOX_INIT" = systemd ] || exec "$@"
# Only systemd itself: no unit and no generator of the machine.
mkdir -p /run/lenj-units /run/lenj-empty
mount --bind /run/lenj-empty /lib/systemd/system-generators
printf "[Unit]\\nDefaultDependencies=no\\n" > /run/lenj-units/lenj.target
"$@" &
container=lenj SYSTEMD_UNIT_PATH=/run/lenj-units exec /lib/systemd/systemd --unit=lenj.target --show-status=0 --log-target=null
' sh "$name" "$@"
`;

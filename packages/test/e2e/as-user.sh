#!/bin/sh
# Usage, as root: as-user.sh HOME COMMAND...
# Runs a command as the user nobody, with what a login on a desktop has: subordinate IDs, delegated cgroups and access to /dev/fuse.
# The ranges exist only in a private mount namespace. The first call after which the cgroups are empty removes them.
set -eu
export HOME="$1"
shift
unset XDG_STATE_HOME XDG_CACHE_HOME XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS
chown nobody: "$HOME"
[ -e "$HOME/subordinate-ids" ] || echo nobody:1000000:65536 > "$HOME/subordinate-ids"

name=lenj-user-$(printf %s "$HOME" | cksum | cut -d' ' -f1)
groups=
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || echo +cpu +memory +pids > /sys/fs/cgroup/cgroup.subtree_control
for hierarchy in . cpu cpuacct memory pids; do
  [ -e "/sys/fs/cgroup/$hierarchy/cgroup.procs" ] || continue
  group=/sys/fs/cgroup/$hierarchy/$name
  [ -e "$group/login" ] || { mkdir -p "$group/login" && chown -R nobody: "$group"; }
  groups="$groups $group"
done
trap 'for group in $groups; do rmdir "$group/login" "$group" 2> /dev/null || true; done' EXIT

unshare --mount --propagation private sh -ec '
  for group in $0; do echo $$ > "$group/login/cgroup.procs"; done
  for file in /etc/subuid /etc/subgid; do mount --bind "$HOME/subordinate-ids" $file; done
  if [ -c /dev/fuse ]; then
    mkdir -p "$HOME/.devices" && mount -t tmpfs lenj-devices "$HOME/.devices"
    mknod -m 666 "$HOME/.devices/fuse" c 10 229 && mount --bind "$HOME/.devices/fuse" /dev/fuse
    umount "$HOME/.devices"
  fi
  exec setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "$@"' "$groups" "$@"

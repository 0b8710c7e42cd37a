#!/bin/sh
# Runs a component in its container. Usage: run.sh NODE_FLAG... dist/programs/COMPONENT.js FLAG...
set -eu
for argument; do
  case "$argument" in *.js) component=$(basename "$argument" .js) && break ;; esac
done
for range in ${ROUTED_RANGES:-}; do ip route replace "$range" via "$ROUTER"; done
# Faults write these files: `kill --hold` of a node's process, and `clock-skew`.
while [ -e "/dev/shm/lenj-hold-$component" ]; do sleep 0.2; done
flag=$(cat "/etc/lenj-flag-$component" 2> /dev/null || true)
case "$component:${LENJ_EGRESS:-}" in
*: | *:off) ;;
*) echo "LENJ_EGRESS is \"$LENJ_EGRESS\", must be \"off\" or unset" >&2 && exit 2 ;;
esac
[ "$component:${LENJ_EGRESS:-}" != dns:off ] || set -- "$@" --forward=
echo "lenj: $component started"
exec node "$@" ${flag:+"$flag"}

#!/bin/sh
# Runs a component in its container. Usage: run.sh dist/programs/COMPONENT.js FLAG...
set -eu
component=$(basename "$1" .js)
# The API server calls webhooks and extension servers, which are pods.
for range in ${LENJ_GATEWAY_ROUTES:-}; do ip route replace "$range" via 10.200.0.80; done
# Faults write these files: `kill --hold` of a node's process, and `clock-skew`.
while [ -e "/dev/shm/lenj-hold-$component" ]; do sleep 0.2; done
flag=$(cat "/etc/lenj-flag-$component" 2> /dev/null || true)
case "$component:${LENJ_EGRESS:-}" in
*: | *:off) ;;
*) echo "LENJ_EGRESS is \"$LENJ_EGRESS\", must be \"off\" or unset" >&2 && exit 2 ;;
esac
[ "$component:${LENJ_EGRESS:-}" != dns:off ] || set -- "$@" --forward=
exec node --max-semi-space-size=2 "$@" ${flag:+"$flag"}

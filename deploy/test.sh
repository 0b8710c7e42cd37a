#!/bin/sh
# Tests docker-compose.yml with Debian's docker engine, without any registry: builds the image from this machine's own programs, brings
# the cluster up, deploys to it with kubectl, reads through a Service from a pod, and takes everything down.
#
# The engine is one of the test's own: its socket and data are in a temporary folder, and it runs in network, mount and pid namespaces
# that end with the test, so its bridge and firewall rules never touch the machine's. Needs root and the packages docker.io and
# docker-compose (unpacked is enough; no service). Prints "docker-compose lab: passed" at the end.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
export PATH="$PATH:/usr/sbin:/sbin"

if [ "${1:-}" != inside ]; then
  for program in dockerd "${LENJ_COMPOSE:-docker-compose}" kubectl nft ip tc curl chromium unshare; do
    command -v "$program" > /dev/null || { echo "test.sh: the program $program is missing" >&2; exit 1; }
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
    rm -rf "$work"
  }
  trap clean EXIT
  trap 'exit 130' INT TERM
  unshare --net --mount --pid --fork --kill-child=SIGKILL --mount-proc --propagation private "$0" inside "$work" "$group" &
  child=$!
  wait "$child" && status=0 || status=$?
  child=
  exit "$status"
fi

work=$2
group=$3
say() { printf '[%5d s] %s\n' "$(($(date +%s) - started))" "$1"; }
started=$(date +%s)
mount -t tmpfs -o mode=755 tmpfs /run
# What the machine mounted by default here belongs to an engine of the machine's own.
ip link set lo up

socket=$work/docker.sock
export DOCKER_HOST=unix://$socket COMPOSE_PROJECT_NAME=lenj DOCKER_CONFIG=$work/config DOCKER_BUILDKIT=0 COMPOSE_DOCKER_CLI_BUILD=0
dockerd --host="$DOCKER_HOST" --data-root="$work/data" --exec-root="$work/exec" --pidfile="$work/docker.pid" --cgroup-parent="/$group" \
  --storage-driver=overlay2 --log-level=warn > "$work/dockerd.log" 2>&1 &
engine=$!
docker=/usr/bin/docker
until "$docker" version > /dev/null 2>&1; do
  kill -0 "$engine" 2> /dev/null || { cat "$work/dockerd.log" >&2; exit 1; }
  sleep 0.1
done
say "engine $("$docker" version --format '{{.Server.Version}}') answers"

# What the manual types as `docker compose` is done by the program that LENJ_COMPOSE names, or the older one, which Debian has.
docker() { if [ "$1" = compose ]; then shift; compose "$@"; else command docker "$@"; fi; }
compose() { "${LENJ_COMPOSE:-docker-compose}" --file "$here/docker-compose.yml" --project-directory "$here" "$@"; }
failed() {
  echo "--- what the containers said last" >&2
  compose ps >&2 || true
  compose logs --no-color --tail=15 >&2 || true
  exit 1
}

"$here/machine-rootfs.sh" | "$docker" import - lenj-machine:local > /dev/null
mkdir "$work/stage"
"$here/stage.sh" "$work/stage"
"$docker" build --quiet --network=none --build-arg BASE=lenj-machine:local --tag lenj:local --file "$here/Dockerfile" "$work/stage" > /dev/null
rm -rf "$work/stage"
say "image built: $("$docker" image inspect lenj:local --format '{{.Size}}' | awk '{ printf "%d MB", $1 / 1e6 }')"

export LENJ_HOST_DIR="$work/host" LENJ_PORT=16443 LENJ_GRPC_PORT=16444
mkdir "$LENJ_HOST_DIR"
wait=$(compose up --help | grep -o -e '--wait ' || true)
compose up --detach --no-build $wait > "$work/compose.log" 2>&1 || { cat "$work/compose.log" >&2; failed; }
say "containers started by $(compose version | head -n 1) $wait"
privileged=$("$docker" ps --quiet | xargs "$docker" inspect --format '{{.HostConfig.Privileged}}' | sort -u)
[ "$privileged" = false ] || { echo "a container is privileged" >&2; failed; }

# kubectl dispatchers choose another binary by the server's version; any kubectl will do here.
export KUBECONFIG="$LENJ_HOST_DIR/kubeconfig" HOME="$work"
[ "$(stat --format=%a "$KUBECONFIG")" = 600 ] || { echo "the kubeconfig can be read by others" >&2; failed; }

# eventually WHAT COMMAND...: asks again and again until the command succeeds; some minutes, for a machine that is busy.
eventually() {
  what=$1
  shift
  for _ in $(seq 720); do
    if "$@" > "$work/out" 2>&1; then return; fi
    sleep 0.25
  done
  echo "gave up waiting for $what:" >&2
  cat "$work/out" >&2
  failed
}
both_ready() { [ "$(kubectl get nodes --no-headers | grep -cw Ready)" = 2 ]; }
eventually "two Ready nodes" both_ready
say "nodes Ready"
# What `up --wait` waits for. Two containers have ended by now and have no check.
all_healthy() {
  states=$("$docker" ps --quiet | xargs "$docker" inspect --format '{{.Name}} {{if .State.Health}}{{.State.Health.Status}}{{else}}without a check{{end}}')
  echo "$states"
  [ "$(echo "$states" | grep -c ' healthy$')" = 10 ] && [ "$(echo "$states" | wc -l)" = 10 ]
}
eventually "ten healthy containers" all_healthy
say "containers healthy"

kubectl apply -f "$here/../examples/deployment.yaml" -f "$here/../examples/service.yaml" || failed
kubectl wait --for=condition=Available deployment/web --timeout=300s || failed
say "deployment Available"
kubectl get pods -o wide
[ "$(kubectl get pods -l app=web -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u | wc -l)" = 2 ] || { echo "pods are not on both nodes" >&2; failed; }

pod=$(kubectl get pods -l app=web -o 'jsonpath={.items[0].metadata.name}')
address=$(kubectl get service web -o 'jsonpath={.spec.clusterIP}')
from_pod() { kubectl exec "$pod" -- wget -qO- -T 5 "http://$1/"; }
touch "$work/answers"
all_answer() {
  from_pod "$address" >> "$work/answers" && [ "$(sed -n 's/^Hello from \([^ ]*\).*/\1/p' "$work/answers" | sort -u | wc -l)" = 3 ]
}
eventually "an answer of every pod through the cluster IP" all_answer
say "every pod answers through the cluster IP $address"
eventually "an answer through the Service's name" from_pod web.default.svc.cluster.local
say "and through its name: $(cat "$work/out")"

# The commands of a lab of namespaces know this one, too.
export LENJ_STATE="$LENJ_HOST_DIR"
lenj() { PATH="$(dirname "$docker"):$PATH" node "$here/../packages/cli/dist/main.js" "$@"; }
expect() { # expect TEXT COMMAND...: its output has the text
  text=$1
  shift
  "$@" > "$work/out" 2>&1 || { echo "$* failed:" >&2; cat "$work/out" >&2; failed; }
  grep -q -- "$text" "$work/out" || { echo "$* does not say \"$text\":" >&2; cat "$work/out" >&2; failed; }
}
has_leader() { lenj status | grep leader; }
eventually "a store leader" has_leader
cat "$work/out"
expect "store-1 killed with SIGKILL; it is started again" lenj kill store-1
expect "partitioned from store-3" lenj partition store-2 store-3
expect "store-2 *store-3" lenj status
expect "all cuts healed" lenj heal
say "status, kill and partition by lenj"

# Bad links.
address_of() { lenj status -o json | node -e 'let text = ""; process.stdin.on("data", (part) => (text += part)).on("end", () => console.log(JSON.parse(text).nodes.find(({ name }) => name === process.argv[1]).address))' "$1"; }
milliseconds_to() { curl --silent --insecure --output "$work/out" --write-out '%{time_connect}' "https://$1:10250/healthz" | awk '{ print int($1 * 1000) }'; }
expect "has a link 60 ms slower" lenj link node-1 --delay 60ms
slow=$(milliseconds_to "$(address_of node-1)")
[ "$slow" -ge 120 ] || { echo "a link that is 60 ms slower both ways answers after $slow ms" >&2; failed; }
say "a slow link: $slow ms"
expect "has its whole link again" lenj link node-1
expect "losing 10 %, at 1 Mbit/s" lenj link node-1 --loss 10% --rate 1mbit
expect "node-1 *losing 10 %" lenj status
expect "has its whole link again" lenj link node-1
expect "paused until" lenj pause apiserver-1
expect "resumed" lenj resume apiserver-1

# The dashboard, in a browser: what it shows, and that its buttons work here.
node "$here/../packages/e2e/dist/dashboard-of-containers.js" "$LENJ_HOST_DIR" > "$work/out" 2>&1 || { cat "$work/out" >&2; failed; }
say "dashboard: $(tail -n 1 "$work/out")"

# Load, faults of every kind and a verdict. The entrance to the Services is one more container, which is gone afterwards.
cat > "$work/experiment.yaml" << EOF
name: Containers under faults
load:
  requests: [{ service: web, perSecond: 10, timeout: 10s }]
  writes: { clients: 2 }
duration: 8s
faults:
  - { at: 1s, slow: store/follower, loss: 10%, rate: 10mbit, for: 4s }
  - { at: 2s, kill: store/leader }
  - { at: 3s, pause: scheduler-1, for: 2s }
  - { at: 4s, cut: store-1, from: store-2, for: 2s }
  - { at: 4s, kill: node-1/kubelet }
expect: { failedRequests: 0, healedWithin: 120s }
EOF
expect "PASSED: Containers under faults" lenj experiment run "$work/experiment.yaml"
cat "$work/out"
[ -z "$("$docker" ps --all --quiet --filter name=lenj-entrance)" ] || { echo "the experiment's entrance is left" >&2; failed; }
say "an experiment passed"
expect "PASSED: The control plane stumbles" lenj experiment run "$here/../examples/experiments/control-plane.yaml" --backend compose

# A fault is undone even if its command is killed.
printf 'name: Killed\nduration: 10m\nfaults: [{ at: 0, pause: scheduler-1 }]\n' > "$work/killed.yaml"
scheduler_is() { lenj status | grep "^scheduler-1  *$1"; }
PATH="$(dirname "$docker"):$PATH" node "$here/../packages/cli/dist/main.js" experiment run "$work/killed.yaml" > "$work/killed" 2>&1 &
experiment=$!
eventually "a paused scheduler" scheduler_is paused
kill -KILL "$experiment"
eventually "a running scheduler after the experiment was killed" scheduler_is running
say "a killed experiment's fault was undone"

# Pulling a node's plug: the container is killed and started again; its kubelet comes back with the pods it had.
# What makes its link slow goes with it.
expect "has a link 5 ms slower" lenj link node-2 --delay 5ms
expect "node-2 powered off" lenj power off node-2
expect "node-2 started" lenj power on node-2
eventually "two Ready nodes after node-2 was killed" both_ready
kubectl wait --for=condition=Available deployment/web --timeout=300s || failed
eventually "an answer after node-2 was killed" from_pod "$address"
say "node-2 killed and back"

# The contract of every backend. It takes minutes, so it runs only with LENJ_CONTRACT=1.
if [ "${LENJ_CONTRACT:-}" = 1 ]; then
  PATH="$(dirname "$docker"):$PATH" node "$here/../packages/e2e/dist/contract-of-containers.js" "$LENJ_HOST_DIR" || failed
  eventually "two Ready nodes after the contract" both_ready
  say "the backend keeps the contract"
fi

expect "apiserver" docker compose ps
expect "lenj.node.1" docker compose up -d --scale node=1
three_ready() { [ "$(kubectl get nodes --no-headers | grep -cw Ready)" = 3 ]; }
eventually "a third node" three_ready
third=$("$docker" inspect --format '{{.Config.Hostname}}' "$(compose ps -q node)")
kubectl run third --image=lenj.local/web:1 --overrides="{\"spec\":{\"nodeName\":\"$third\"}}" || failed
kubectl wait --for=condition=Ready pod/third --timeout=300s || failed
eventually "an answer on the third node" kubectl exec third -- wget -qO- -T 5 "http://$address/"
kubectl delete pod third --now || failed
expect "" docker compose rm -fsv node
expect "deleted" kubectl delete node "$third"
say "a third node joined by --scale, and left"

expect "" docker compose stop
expect "" docker compose up -d
eventually "two Ready nodes after a stop" both_ready
kubectl wait --for=condition=Available deployment/web --timeout=300s || failed
say "stopped, and gone on where it was"

kubectl delete -f "$here/../examples/deployment.yaml" -f "$here/../examples/service.yaml" --timeout=60s || failed
expect "" docker compose down -v
[ -z "$("$docker" ps --all --quiet)$("$docker" volume ls --quiet)" ] || { echo "containers or volumes are left" >&2; exit 1; }
kill "$engine"
wait "$engine" || true
say "down, nothing left"
echo "docker-compose lab: passed"

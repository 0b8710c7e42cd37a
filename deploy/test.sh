#!/bin/sh
# Tests both ways to run a Compose lab, `docker compose up` and `lenj up`, from the installed package. Needs root, for test-engine.sh.
# Prints "docker-compose lab: passed" at the end. The shipped examples and experiments are in same-lab.e2e.test.ts.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
[ "${1:-}" = inside ] || exec "$here/test-engine.sh" deploy/test.sh inside

work=$HOME
cli=$HOME/lenj/dist/programs/cli.js
started=$(date +%s)
step=start
say() {
  step=$1
  printf '[%5d s] %s\n' "$(($(date +%s) - started))" "$1"
}
# Commands are listed at the end, so that the test runner knows which ones of the manual have run.
ran() { printf 'ran: %s\n' "$*" >> "$work/commands"; }
typed() { ran "$1"; eval "$1"; }
lenj() { ran lenj "$@"; node "$cli" "$@"; }
docker() { ran docker "$@"; timeout 420 docker "$@"; }
failed() {
  exec >&2
  set +e
  echo "--- failed at $(($(date +%s) - started)) s, after the step: $step"
  kubectl --request-timeout=20s get nodes -o 'custom-columns=NODE:.metadata.name,TAINTS:.spec.taints[*].key,CONDITIONS:.status.conditions[*].reason'
  kubectl --request-timeout=20s get pods,deployments,serviceaccounts -o wide
  kubectl --request-timeout=20s get events --sort-by=.metadata.resourceVersion | tail -n 30
  lenj status
  df -h "$work"
  cat /proc/loadavg
  docker ps --all --format '{{.Names}} {{.Status}}' | sort | while read -r name state; do
    echo "--- $name: $state"
    docker logs --tail=12 "$name" 2>&1 | cut -c 1-300
  done
  exit 1
}
# eventually WHAT COMMAND...: repeats the command until it succeeds, for five minutes.
eventually() {
  what=$1
  shift
  deadline=$(($(date +%s) + 300))
  until "$@" > "$work/out" 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || { echo "gave up waiting for $what:" >&2; cat "$work/out" >&2; failed; }
    sleep 0.5
  done
}
# expect TEXT COMMAND...: the command succeeds, and its output has the text.
expect() {
  text=$1
  shift
  "$@" > "$work/out" 2>&1 || { echo "$* failed:" >&2; cat "$work/out" >&2; failed; }
  [ -z "$text" ] || grep -q -- "$text" "$work/out" || { echo "$* does not say \"$text\":" >&2; cat "$work/out" >&2; failed; }
}
fails() { ! "$@"; }
says_hello() { curl --silent --show-error --max-time 10 "$@" | grep "Hello from"; }
nothing_is_left() { ! { docker ps --all --quiet; docker volume ls --quiet; docker network ls --quiet --filter type=custom; } | grep .; }

cd "$HOME/lenj/deploy"
# As Git for Windows may check them out.
sed -i 's/$/\r/' ./*.sh Dockerfile ./*.yml
chmod -x ./*.sh
[ -n "${LENJ_IMAGE:-}" ] || expect "" docker compose build
say "image built: $(docker image inspect lenj:local --format '{{.Size}}' | awk '{ printf "%d MB", $1 / 1e6 }')"

export LENJ_PORT=16443 LENJ_GRPC_PORT=16444
typed 'export KUBECONFIG=$PWD/state/kubeconfig'
typed 'export LENJ_STATE=$PWD/state'
# The engine's network namespace has no route out, and its name server is this script's.
export LENJ_EGRESS=
# Docker puts these into every container, in upper and lower case. Nothing listens there.
echo '{"proxies": {"default": {"httpProxy": "http://127.0.0.1:9", "httpsProxy": "http://127.0.0.1:9", "noProxy": "example.test"}}}' > "$HOME/.docker/config.json"
expect "" docker compose up -d --wait
say "containers healthy"
expect "^lenj_store-1$" docker volume ls --quiet
privileged=$(docker ps --quiet | xargs docker inspect --format '{{.HostConfig.Privileged}}' | sort -u)
[ "$privileged" = false ] || { echo "a container is privileged" >&2; failed; }
expect "^600 nobody$" stat --format='%a %U' "$KUBECONFIG"
expect "" fails curl --silent --max-time 1 http://10.200.0.1:5000/v2/

is_available() { kubectl wait --for=condition=Available deployment/web --timeout=30s; }
both_ready() { [ "$(kubectl get nodes --no-headers | grep -cw Ready)" = 2 ]; }
expect "" both_ready
expect "" lenj status

# The engine's containers on the host's network stand for other users of the host, who can also reach the lab's own addresses.
get_as() { docker run --rm --network=host --user="$1" --entrypoint=node lenj:local deploy/healthy.mjs "$2"; }
expect "" get_as "$(id -u)" http://127.0.0.1:9500/v2/
expect "403.*you are user 4321" fails get_as 4321 http://127.0.0.1:9500/v2/
for port in 5000 5001; do expect "ECONNRESET\|hang up" fails get_as 4321 "http://10.200.0.1:$port/v2/"; done
expect "" test -z "$(docker ps --format '{{.Ports}}' | tr , '\n' | grep -e '->' | grep -v '^ *127.0.0.1:')"
say "the registry refuses other users, and ports are on loopback only"

kubectl apply -f "$here/../examples/deployment.yaml" -f "$here/../examples/service.yaml" || failed
eventually "the Deployment" is_available
say "deployment Available"
kubectl get pods -o wide
[ "$(kubectl get pods -l app=web -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u | wc -l)" = 2 ] || { echo "pods are not on both nodes" >&2; failed; }

pod=$(kubectl get pods -l app=web -o 'jsonpath={.items[0].metadata.name}')
address=$(kubectl get service web -o 'jsonpath={.spec.clusterIP}')
from_pod() { kubectl exec "$pod" -- wget -qO- -T 5 "http://$1/"; }

expect "" kubectl apply -f "$here/../examples/ingress.yaml" -f "$here/../examples/service-nodeport.yaml"
eventually "an answer at the node port" says_hello http://127.0.0.1:30080/
eventually "the API server to reach a pod" kubectl --request-timeout=10s get --raw "/api/v1/namespaces/default/pods/$pod:8080/proxy/"
tunnel=$(docker compose port gateway 20000)
expect "407" fails curl --silent --show-error --proxytunnel --proxy "$tunnel" "http://$address/"
(cd "$here/.." && exec node -e '
  const packet = require("dns-packet");
  const socket = require("node:dgram").createSocket("udp4").bind(53, "192.0.2.53");
  socket.on("message", (bytes, { port, address }) => {
    const { id, questions } = packet.decode(bytes);
    const answers = questions.filter(({ type }) => type === "A").map((question) => ({ ...question, data: "192.0.2.7" }));
    socket.send(packet.encode({ id, type: "response", flags: packet.RECURSION_AVAILABLE, questions, answers }), port, address);
  });') &
resolves() { kubectl exec "$pod" -- node -e 'dns.promises.resolve4("outside.test").then(console.log)' | grep 192.0.2.7; }
eventually "a pod to resolve an outside name" resolves
kill $!
expect "^http_proxy=" docker exec "$(docker ps --quiet --filter=label=com.docker.compose.service=node-1)" env
expect "^default" docker exec "$(docker ps --quiet --filter=label=com.docker.compose.service=node-1)" ip route
say "node port and outside DNS"

read_store() (
  eval "$(lenj env)"
  etcdctl get --prefix --keys-only /registry/deployments | grep default/web
)
eventually "etcdctl to read the store" read_store
# It exits with 1 while a fault keeps the lab from being ready.
status_table() { lenj status | cat; }
has_leader() { lenj status | grep leader; }
eventually "a store leader" has_leader
cat "$work/out"
expect "store-1 killed with SIGKILL; it is started again" lenj kill store-1
expect "partitioned from store-3" lenj partition store-2 store-3
expect "store-2 *store-3" status_table
expect "all cuts healed" lenj heal
say "status, kill and partition by lenj"

# A container that Docker restarts has lost its faults, and takes new ones, even while it is paused.
expect "partitioned" lenj partition store-2
expect "" lenj delay store-2 10ms
expect "" docker compose restart store-2
expect "No faults" lenj faults
expect "" lenj pause store-2
expect "partitioned" lenj partition store-2
expect "" lenj resume store-2
drops_packets() { lenj faults | grep " [1-9][0-9]* packet"; }
eventually "the second partition to drop packets" drops_packets
expect "" lenj clear --all
say "faults of a container that Docker restarts"

# Faults on a pod.
expect "$pod has a disk that is full" lenj io-fault pods -l app=web --named-by "echo $pod" --volume / --path /full --error full
expect "No space left" fails kubectl exec "$pod" -- sh -c 'echo > /full'
expect "partitioned" lenj partition "pod/$pod" "$address"
expect "" fails kubectl exec "$pod" -- wget -qO- -T 1 "http://$address/"
expect "connected" lenj clear --all
eventually "the pod to reach the Service again" from_pod "$address"
say "faults on a pod"

# Bad links.
milliseconds_to() { curl --silent --output "$work/out" --write-out '%{time_total}' "$1" | awk '{ print int($1 * 1000) }'; }
expect "has 60 ms of network delay" lenj delay gateway 60ms
slow=$(milliseconds_to "http://$tunnel/")
[ "$slow" -ge 120 ] || { echo "a link that is 60 ms slower both ways answers after $slow ms" >&2; failed; }
say "a slow link: $slow ms"
expect "has no network delay any more" lenj clear --all
# A rate hits only what exceeds it.
expect "limit of 100 kbit/s" lenj bandwidth gateway 100kbit
is_limited() {
  timeout 2 curl --silent --header "X-Padding: $(printf %08000d 0)" "http://$tunnel/?[1-50]"
  lenj faults | grep "bandwidth.* [1-9][0-9]* packet"
}
eventually "hits of a bandwidth" is_limited
expect "has no bandwidth limit any more" lenj clear --all
expect "has 10% packet loss" lenj loss node-1 10%
expect "limit of 1 Mbit/s" lenj bandwidth node-1 1mbit
expect "node-1 *losing 10 %" status_table
expect "has no packet loss any more" lenj clear --all
expect "paused until" lenj pause apiserver-1
expect "resumed" lenj resume apiserver-1

# The dashboard, in a browser: what it shows, and that its buttons work here.
node "$here/../packages/test/e2e/dist/dashboard-of-containers.js" "$LENJ_STATE" > "$work/out" 2>&1 || { cat "$work/out" >&2; failed; }
say "dashboard: $(tail -n 1 "$work/out")"

# Load, faults of every kind and a verdict.
cat > "$work/experiment.yaml" << EOF
name: Containers under faults
load:
  requests: [{ service: web, perSecond: 10, timeout: 10s }]
  writes: { clients: 2 }
duration: 8s
faults:
  # On a busy host, the kill can come late and end the other faults of its container.
  - { at: 1s, loss: store/follower, percent: 10%, for: 4s, allow: early-end }
  - { at: 2s, kill: store/leader }
  - { at: 3s, pause: scheduler-1, for: 12s }
  - { at: 4s, partition: apiserver-1, from: controller-manager-1, for: 4s }
  - { at: 4s, kill: node-1/kubelet }
expect: { failedRequests: 0, healedWithin: 120s }
EOF
expect "PASSED: Containers under faults" lenj experiment run "$work/experiment.yaml" --backend compose
cat "$work/out"
[ "$(grep -c 'hit [1-9][0-9]* packet' "$work/out")" = 2 ] || failed
say "an experiment passed"

# A fault is undone even if its command is killed.
printf 'name: Killed\nduration: 10m\nfaults: [{ at: 0, pause: scheduler-1 }]\n' > "$work/killed.yaml"
scheduler_is() { lenj status | grep "^scheduler-1  *$1"; }
node "$cli" experiment run "$work/killed.yaml" > "$work/killed" 2>&1 &
experiment=$!
eventually "a paused scheduler" scheduler_is paused
kill -KILL "$experiment"
eventually "a running scheduler after the experiment was killed" scheduler_is running
say "a killed experiment's fault was undone"

# Pulling a node's plug: the container is killed and started again; its kubelet comes back with the pods it had.
# What makes its link slow goes with it.
expect "has 5 ms of network delay" lenj delay node-2 5ms
expect "node-2 powered off" lenj power off node-2
expect "node-2 started" lenj power on node-2
eventually "two Ready nodes after node-2 was killed" both_ready
eventually "the Deployment after node-2 was killed" is_available
eventually "an answer after node-2 was killed" from_pod "$address"
say "node-2 killed and back"

# An experiment gets volatile volumes by itself.
sh "$here/../examples/chaos/image.sh" redis > "$work/redis.tar"
expect "redis" lenj image load "$work/redis.tar"
expect "" kubectl label nodes --all topology.kubernetes.io/zone=a
cp -r "$here/../examples/chaos/power-loss" "$work"
sed -i 's|node/all|zone/a|' "$work/power-loss/redis.yaml"
expect "BROKEN: client fast: [0-9]* lost write" fails lenj experiment run "$work/power-loss/redis.yaml"
cat "$work/out"
[ "$(grep -c 'BROKEN\|UNPROVEN\|loss of unsynced' "$work/out")" = 1 ] || failed
say "a power-off of a zone lost unsynced writes only"

cat > "$work/volatile.yaml" << EOF
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: volatile }
provisioner: lenj.dev/folder
parameters: { volatile: "true" }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: volatile }
spec: { storageClassName: volatile, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
EOF
mount_on() {
  kubectl run "on-$1" --image=lenj.local/web:1 --override-type=strategic --overrides='{"spec": {"nodeName": "'"$1"'",
    "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "volatile"}}],
    "containers": [{"name": "on-'"$1"'", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}}'
}
is_refused() { kubectl events --for pod/on-node-2 | grep "Waiting for detach"; }
expect "created" kubectl apply -f "$work/volatile.yaml"
expect "created" mount_on node-1
eventually "the first user of a volatile PVC" kubectl exec on-node-1 -- sh -c 'echo moved > /data/file'
expect "created" mount_on node-2
eventually "the second node to be refused" is_refused
expect "deleted" kubectl delete pod on-node-1 --now
eventually "the PVC to move" kubectl exec on-node-2 -- grep moved /data/file
expect "deleted" kubectl delete --wait=false pod/on-node-2 pvc/volatile storageclass/volatile
say "a volatile PVC is on one node at a time"

# The contract of every backend. All of it takes minutes, so only LENJ_CONTRACT=1 includes the faults that are tested above.
cases='^(stress|io-fault|clock-skew|throttle) '
[ "${LENJ_CONTRACT:-}" != 1 ] || cases=.
node "$here/../packages/test/e2e/dist/contract-of-containers.js" "$LENJ_STATE" "$cases" || failed
eventually "two Ready nodes after the contract" both_ready
say "the backend keeps the contract"

expect "docker compose down" fails lenj down --purge
expect "apiserver" docker compose ps
expect "Started" docker compose logs apiserver
expect "lenj-node-1" docker compose up -d --scale node=1
three_ready() { [ "$(kubectl get nodes --no-headers | grep -cw Ready)" = 3 ]; }
eventually "a third node" three_ready
third=$(docker inspect --format '{{.Config.Hostname}}' "$(docker compose ps -q node)")
kubectl run third --image=lenj.local/web:1 --overrides="{\"spec\":{\"nodeName\":\"$third\"}}" || failed
kubectl wait --for=condition=Ready pod/third --timeout=300s || failed
eventually "an answer on the third node" kubectl exec third -- wget -qO- -T 5 "http://$address/"
kubectl delete pod third --now || failed
expect "" docker compose rm -fsv node
expect "deleted" kubectl delete node "$third"
say "a third node joined by --scale, and left"

# After `up --wait`, nothing is retried.
pods_answer() {
  for one in $(kubectl get pods -l app=web --field-selector=status.phase=Running -o name); do
    expect "Hello from" kubectl exec "$one" -- wget -qO- -T 5 http://web/
  done
  expect "" says_hello --header "Host: web.localhost" http://127.0.0.1:9080/
}
expect "" docker compose stop
expect "" docker compose down
expect "compose-other-project" fails docker compose -p other run --rm credentials
expect "" docker compose -p other down -v
expect "" docker compose up -d --wait
pods_answer
say "down and up, and the pods answer at once"

expect "" docker compose down
typed 'export COMPOSE_FILE=docker-compose.ha.yml'
expect "" docker compose up -d --wait
pods_answer
expect "10.200.0.21 10.200.0.22 10.200.0.23" kubectl get endpointslice --namespace kube-system lenj-api -o 'jsonpath={..addresses[0]}'
cat > "$work/grpc.js" << 'EOF'
const read = (name) => fs.readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${name}`, "utf8");
const session = http2.connect("https://lenj-api.kube-system.svc", { ca: read("ca.crt"), servername: "kubernetes.default.svc" });
const headers = { ":method": "POST", ":path": "/grpc.health.v1.Health/Check", "content-type": "application/grpc", te: "trailers" };
const call = session.request({ ...headers, authorization: `Bearer ${read("token")}` });
call.on("trailers", (trailers) => console.log("grpc-status", trailers["grpc-status"])).on("close", () => session.close());
call.resume().end(Buffer.alloc(5));
EOF
calls_grpc() { kubectl exec deployment/web -- node -e "$(cat "$work/grpc.js")" | grep "grpc-status 0"; }
expect "" calls_grpc

# API faults, through the SDK's fixture.
cat > "$work/fixture.mjs" << EOF
import { resources, startLab } from "$here/../packages/tools/sdk/dist/index.js";
const lab = await startLab();
const client = await lab.client.asServiceAccount("default");
await lab.client.apply({ apiVersion: "rbac.authorization.k8s.io/v1", kind: "RoleBinding", metadata: { name: "view" },
  roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" },
  subjects: [{ kind: "ServiceAccount", name: "default", namespace: lab.client.namespace }] });
await lab.inject("api-error", "serviceaccount/default", { code: 409, resources: "configmaps" });
while ((await client.resource(resources.configMaps).list().catch(String)).includes?.("injected fault") !== true);
console.log("hits:", (await lab.faults())[0].hits);
await client.close();
await lab.close();
EOF
expect "hits: 1" env LENJ_BIN="$cli" LENJ_TEST_STATE="$LENJ_STATE" timeout 120 node "$work/fixture.mjs"
expect "No faults" lenj faults
say "an API fault, through a fixture"

expect "apiserver-1 killed" lenj kill apiserver-1 --hold
eventually "gRPC from a pod without the first API server" calls_grpc
expect "" lenj clear --all
say "three API servers, and their gRPC Service"

kubectl delete -f "$here/../examples/deployment.yaml" -f "$here/../examples/service.yaml" --timeout=60s || failed
expect "" docker compose down -v
eventually "Docker to be empty" nothing_is_left
say "down, nothing left"

# The same through `lenj up`, in a directory whose name Compose must not interpolate.
rm -r "$LENJ_STATE"
mkdir "$work/a \$b"
cd "$work/a \$b"
unset LENJ_STATE COMPOSE_FILE
export LENJ_EGRESS=off
# A second build adds only time.
[ "${LENJ_CONTRACT:-}" = 1 ] || export LENJ_IMAGE=lenj:local
export KUBECONFIG="$PWD/.lenj/kubeconfig"
expect "does not support --compact" fails lenj up --backend compose --compact
expect "lab is ready" lenj up --backend compose --nodes 1 --store-replicas 1 --apiservers 2 --publish 8080:web --volatile-volumes
node=$(docker ps --quiet --filter=label=com.docker.compose.service=node-1)
expect "^unreachable 169.254.0.0/16" docker exec "$node" ip route
expect "" test -z "$(docker exec "$node" ip route show default)"
expect " --forward=$" docker top "$(docker ps --quiet --filter=label=com.docker.compose.service=dns)"
expect "apiserver-2 *running" lenj status
say "started by lenj up"

# The user's own images: one pushed, one loaded from an archive.
mkdir image
cp "$(command -v busybox)" image
cat > image/Dockerfile << EOF
FROM scratch
COPY busybox /bin/
RUN ["busybox", "sh", "-c", "/bin/busybox --install -s /bin && echo Hello from version mine > index.html"]
CMD ["httpd", "-f", "-p", "8080"]
EOF
expect "" docker build --tag localhost:9500/mine:1 --tag loaded:1 image
expect "digest" docker push localhost:9500/mine:1
typed 'docker save loaded:1 > loaded.tar' || failed
typed 'docker save loaded:1 | gzip > loaded.tgz'
expect "loaded:1" lenj image load loaded.tar
expect "loaded:1" lenj image load loaded.tgz
expect "localhost:9500" kubectl get configmap local-registry-hosting --namespace kube-public -o yaml
cat > mine.yaml << EOF
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: mine, labels: { app: web } }
spec:
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }, { name: scratch, emptyDir: {} }]
  initContainers: [{ name: loaded, image: "loaded:1", imagePullPolicy: Never, command: ["true"] }]
  containers:
    - name: web
      image: localhost:9500/mine:1
      volumeMounts: [{ name: data, mountPath: /data }, { name: scratch, mountPath: /scratch }]
EOF
eventually "the pod to be accepted" kubectl apply -f mine.yaml -f "$here/../examples/service.yaml"
eventually "an answer at the published port" says_hello http://127.0.0.1:8080/
grep -q "version mine" "$work/out" || failed
say "a pushed image answers at a published port"

write() { kubectl exec mine -- sh -c "echo $1 > /data/file; echo $1 > /scratch/file" && kubectl annotate --overwrite pod mine "note=$1"; }
holds() { [ "$(kubectl exec mine -- cat /data/file /scratch/file | tr -d '\n')$(kubectl get pod mine -o 'jsonpath={..note}')" = "$1$1$1" ]; }
eventually "a write" write before
eventually "a store leader" has_leader
expect "Saved" lenj snapshot save good
eventually "another write" write after
expect "lab is ready" lenj rewind good
eventually "the data of the snapshot" holds before
say "rewound to a snapshot"

expect "truncated /scratch/file from 7 to 4 bytes" lenj kill pod/mine --damage '/scratch/*' --truncate 3
eventually "a write after the damage" write before
expect "" lenj io-fault pod/mine --drop-dirty
expect "Input/output error" fails kubectl exec mine -- sh -c 'for n in 1 2 3; do echo x >> /data/log; sync /data/log || exit; done'
has_dropped() { lenj faults | grep "dropped 2 unsynced bytes in /data/log"; }
eventually "the node's next report" has_dropped
expect "" lenj clear --all
expect "" kubectl exec mine -- sh -c 'sync /data/file /scratch/file; while sleep 0.01; do echo x >> /data/log; done > /dev/null 2>&1 &'
expect "paused" lenj pause node-1
expect "resumed" lenj resume node-1
expect "pvc/default/data lost .* bytes in log" lenj power-off node-1 --lose all --for 1s
eventually "the synced data after a power-off" holds before
say "disk faults on volatile volumes"

if [ "${LENJ_CONTRACT:-}" = 1 ]; then
  expect "Lab is down" lenj down
  expect "lab is ready" lenj up
  eventually "the data after a restart" holds before
fi
expect "its state is gone" lenj down --purge
eventually "Docker to be empty" nothing_is_left
expect "" test ! -e .lenj
say "purged, nothing left"
sort -u "$work/commands"
echo "docker-compose lab: passed"

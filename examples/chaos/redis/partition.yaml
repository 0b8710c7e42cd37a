name: Redis with Sentinel loses its primary
description: >-
  A primary that is partitioned from its replicas keeps acknowledging writes. Sentinel promotes a replica,
  and the old primary discards those writes when it rejoins. Expect FAILED.
namespace: chaos-redis
manifests: [manifests.yaml]
duration: 5s
load:
  clients:
    - name: redis
      model: set
      in: pod/client
      run: |
        report() { echo "{\"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
        primary() {
          address=$(redis-cli -h redis-1.redis -p 26379 sentinel get-master-addr-by-name main | grep -m1 .)
          timeout 5 redis-cli -e -h "$address" --csv "$@"
        }
        n=0
        while [ ! -e /tmp/stop ]; do
          n=$((n + 1))
          report invoke add "\"$n\""
          if [ "$(primary sadd numbers $n)" = 1 ]; then report ok add "\"$n\""; else report unknown add "\"$n\""; fi
          sleep 0.1
        done &
        cat > /dev/null # until Lenj closes standard input
        : > /tmp/stop
        wait
        report invoke read null
        members=$(primary smembers numbers) && report ok read "[$members]"
probes:
  - name: quorum
    phases: before
    in: pod/client
    run: for n in 0 1 2; do redis-cli -h redis-$n.redis -p 26379 info sentinel | grep slaves=2,sentinels=3 || exit 1; done
  - name: replication
    phases: [before, after]
    in: pod/client
    run: for n in 0 1 2; do redis-cli -h redis-$n.redis info replication; done | grep -c master_link_status:up
    output: ^2$
faults:
  - at: 2s
    partition: { pods: app=redis, where: "redis-cli role | grep -qx master" }
    from: { pods: app=redis }
    for: 60s
    until: { in: pod/client, run: "for n in 1 2; do redis-cli -h redis-$n.redis role; done | grep -x master" }

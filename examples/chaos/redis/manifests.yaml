# One Redis primary and two replicas, each with a Sentinel, and a pod for the client.
apiVersion: v1
kind: Service
metadata: { name: redis }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: redis }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: redis }
spec:
  serviceName: redis
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: redis } }
  template:
    metadata: { labels: { app: redis } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: redis
          image: lenj.local/chaos/redis:1
          command: [sh, -c]
          args:
            - |
              [ "$HOSTNAME" = redis-0 ] || set -- --replicaof redis-0.redis 6379
              exec redis-server --dir /tmp --protected-mode no --repl-diskless-sync-delay 0 "$@"
        - name: sentinel
          image: lenj.local/chaos/redis:1
          command: [sh, -c]
          args:
            - |
              # Sentinel looks for new replicas only every ten seconds, so let them connect first.
              until redis-cli -h redis-0.redis info replication | grep -q -e connected_slaves:2 -e role:slave; do sleep 0.5; done
              cat > /tmp/sentinel.conf << END
              sentinel resolve-hostnames yes
              sentinel monitor main redis-0.redis 6379 2
              sentinel down-after-milliseconds main 3000
              sentinel failover-timeout main 5000
              END
              exec redis-server /tmp/sentinel.conf --sentinel
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  terminationGracePeriodSeconds: 1
  containers: [{ name: client, image: "lenj.local/chaos/redis:1", command: [sleep, infinity] }]

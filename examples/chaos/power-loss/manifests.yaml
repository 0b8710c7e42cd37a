# Two Redis servers with append-only files. They differ only in when they call fsync.
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: Service, metadata: { name: safe }, spec: { selector: { app: redis, apps.kubernetes.io/pod-index: "0" }, ports: [{ port: 6379 }] } }
  - { apiVersion: v1, kind: Service, metadata: { name: fast }, spec: { selector: { app: redis, apps.kubernetes.io/pod-index: "1" }, ports: [{ port: 6379 }] } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: redis }
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: redis } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: redis } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: redis
          image: lenj.local/chaos/redis:1
          command:
            - sh
            - -c
            - |
              case $HOSTNAME in *-0) fsync=always ;; *) fsync=no ;; esac
              exec redis-server --dir /data --protected-mode no --appendonly yes --appendfsync $fsync
          volumeMounts: [{ name: data, mountPath: /data }]
          readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 1 }

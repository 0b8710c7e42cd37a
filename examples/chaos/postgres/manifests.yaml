# A PostgreSQL primary with a streaming standby. The Service `postgres` selects the pod with the label role=primary.
apiVersion: v1
kind: Service
metadata: { name: postgres }
spec:
  selector: { role: primary }
  ports: [{ port: 5432 }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: postgres }
data:
  PGDATA: /data/postgres
  PGUSER: postgres
  CLIENT: |
    report() { echo "{\"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
    sql() { timeout "$1" psql -h postgres -qAt -c "$2"; }
    until sql 10 'create table if not exists numbers (n integer)'; do sleep 1; done
    n=0
    while [ ! -e /tmp/stop ]; do
      n=$((n + 1))
      report invoke add $n
      if sql 2 "insert into numbers values ($n)"; then report ok add $n; else report unknown add $n; fi
      sleep 0.1
    done &
    cat > /dev/null # until Lenj closes standard input
    : > /tmp/stop
    wait
    report invoke read null
    numbers=$(sql 30 "select string_agg(n::text, ',') from numbers") && report ok read "[$numbers]"
---
apiVersion: v1
kind: Pod
metadata: { name: postgres-a, labels: { role: primary } }
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { runAsUser: 65534 }
  volumes: [{ name: data, emptyDir: {} }]
  containers:
    - name: postgres
      image: lenj.local/chaos/postgres:1
      envFrom: [{ configMapRef: { name: postgres } }]
      volumeMounts: [{ name: data, mountPath: /data }]
      readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 }
      command: [sh, -ec]
      args:
        - |
          if [ ! -e $PGDATA ]; then
            initdb --username postgres --auth trust --no-sync
            echo 'host all,replication all all trust' >> $PGDATA/pg_hba.conf
          fi
          exec postgres -h '*' -k ''
---
apiVersion: v1
kind: Pod
metadata: { name: postgres-b, labels: { role: standby } }
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { runAsUser: 65534 }
  volumes: [{ name: data, emptyDir: {} }]
  containers:
    - name: postgres
      image: lenj.local/chaos/postgres:1
      envFrom: [{ configMapRef: { name: postgres } }]
      volumeMounts: [{ name: data, mountPath: /data }]
      readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 }
      command: [sh, -ec]
      args:
        - |
          export PGCONNECT_TIMEOUT=5
          until [ -e $PGDATA ]; do pg_basebackup -h postgres -D $PGDATA --write-recovery-conf --checkpoint fast --no-sync || sleep 0.5; done
          exec postgres -h '*' -k ''
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: client
      image: lenj.local/chaos/postgres:1
      envFrom: [{ configMapRef: { name: postgres } }]
      command: [sleep, infinity]

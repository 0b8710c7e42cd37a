# The pods db-0, db-1 and so on run the case's program. The Services first and second lead to one pod each, and db to all.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 1
  serviceName: pods
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{ name: code, configMap: { name: code } }, { name: data, emptyDir: {} }]
      containers:
        - name: db
          image: lenj.local/web:1
          command: [node, /code/__CASE__.mjs]
          env: [{ name: VARIANT, value: __VARIANT__ }]
          volumeMounts: [{ name: code, mountPath: /code }, { name: data, mountPath: /data }]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: pods }
spec: { selector: { app: db }, clusterIP: None }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { selector: { app: db }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: first }
spec: { selector: { statefulset.kubernetes.io/pod-name: db-0 }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: second }
spec: { selector: { statefulset.kubernetes.io/pod-name: db-1 }, ports: [{ port: 80, targetPort: 8080 }] }

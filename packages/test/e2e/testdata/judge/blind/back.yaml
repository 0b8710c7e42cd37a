apiVersion: apps/v1
kind: Deployment
metadata: { name: back }
spec:
  replicas: 1
  selector: { matchLabels: { app: back } }
  template:
    metadata: { labels: { app: back } }
    spec:
      serviceAccountName: app
      terminationGracePeriodSeconds: 0
      volumes: [{ name: code, configMap: { name: code } }, { name: data, emptyDir: {} }]
      containers:
        - name: main
          image: lenj.local/web:1
          command: [node, /code/__CASE__.mjs]
          env: [{ name: VARIANT, value: __VARIANT__ }, { name: ROLE, value: back }, { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
          volumeMounts: [{ name: code, mountPath: /code }, { name: data, mountPath: /data }]
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 5 }
---
apiVersion: v1
kind: Service
metadata: { name: back }
spec: { selector: { app: back }, ports: [{ name: http, port: 8080 }, { name: grpc, port: 8081 }] }

apiVersion: apps/v1
kind: StatefulSet
metadata: { name: app }
spec:
  replicas: 1
  serviceName: peers
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      serviceAccountName: app
      terminationGracePeriodSeconds: 0
      volumes: [{ name: code, configMap: { name: code } }, { name: data, emptyDir: {} }]
      containers:
        - name: main
          image: lenj.local/web:1
          command: [node, /code/__CASE__.mjs]
          env: [{ name: VARIANT, value: __VARIANT__ }, { name: ROLE, value: app }, { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
          volumeMounts: [{ name: code, mountPath: /code }, { name: data, mountPath: /data }]
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 5 }
          startupProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 120 }
          livenessProbe: { httpGet: { path: /live, port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 2 }

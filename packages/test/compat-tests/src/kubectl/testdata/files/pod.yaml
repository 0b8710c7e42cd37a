apiVersion: v1
kind: Pod
metadata: { name: multi, labels: { example.com/tier: back } }
spec:
  nodeSelector: { kubernetes.io/hostname: node-1 }
  tolerations: [{ key: a, value: b, effect: NoSchedule }]
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { a: b } } }]
  initContainers: [{ name: setup, image: web:1, command: [sh, -c, "a\n\nb\n"], resources: { requests: { cpu: 300m } } }]
  containers:
    - name: main
      image: web:1
      args: [--verbose]
      ports: [{ containerPort: 53 }, { containerPort: 54, protocol: UDP }]
      resources: { limits: { cpu: 200m } }
      livenessProbe: { exec: { command: [cat, /ok] } }
      startupProbe: { tcpSocket: { port: 53 } }
      envFrom: [{ configMapRef: { name: settings }, prefix: X_ }]
      env:
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        - { name: CPU, valueFrom: { resourceFieldRef: { resource: limits.cpu } } }
        - { name: LEVEL, valueFrom: { configMapKeyRef: { name: settings, key: log-level } } }
        - { name: KEY, valueFrom: { secretKeyRef: { name: key, key: k, optional: true } } }
      volumeMounts: [{ name: settings, mountPath: /etc/level, subPath: log-level, readOnly: true }]
    - { name: side, image: web:1 }
  volumes:
    - { name: settings, configMap: { name: settings } }
    - { name: key, secret: { secretName: key, optional: true } }
    - { name: host, hostPath: { path: /tmp } }
    - { name: info, downwardAPI: { items: [{ path: labels, fieldRef: { fieldPath: metadata.labels } }] } }

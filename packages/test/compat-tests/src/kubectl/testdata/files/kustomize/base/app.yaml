apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  template:
    spec:
      serviceAccountName: web
      initContainers: [{ name: init, image: "registry.example:5000/init:1" }]
      containers:
        - name: web
          image: web:1
          envFrom: [{ configMapRef: { name: settings } }, { configMapRef: { name: outside } }]
          env: [{ name: PASSWORD, valueFrom: { secretKeyRef: { name: password, key: short } } }]
        - { name: helper, image: web-helper }
      volumes: [{ name: a, configMap: { name: plain } }, { name: b, secret: { secretName: password } }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { ports: [{ port: 80 }] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: reader }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: reader }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: reader }
subjects: [{ kind: ServiceAccount, name: web }, { kind: ServiceAccount, name: default }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  schedule: "0 0 1 1 *"
  jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: report, image: web }] } } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec: { podSelector: { matchLabels: { tier: web } }, ingress: [{ from: [{ podSelector: {} }] }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: unwanted }

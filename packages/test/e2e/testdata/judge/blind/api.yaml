apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: app }
rules: [{ apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, create, update] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: app }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: app }
subjects: [{ kind: ServiceAccount, name: app }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: tally, labels: { route: active } }
data: { count: "0" }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: legacy, labels: { route: active } }

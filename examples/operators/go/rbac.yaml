apiVersion: v1
kind: ServiceAccount
metadata:
  name: database-operator
---
# The report shows a mistake: the operator never deletes a Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: database-operator
rules:
  - { apiGroups: [example.com], resources: [databases], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [secrets], verbs: [list, watch, create, delete] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
  - { apiGroups: [""], resources: [events], verbs: [create, patch] } # for leader election
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: database-operator
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: database-operator }
subjects:
  - { kind: ServiceAccount, name: database-operator, namespace: default }

# The scheduler in any of its three languages, with only the permissions that it uses.
apiVersion: v1
kind: ServiceAccount
metadata: { name: example-scheduler, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: example-scheduler }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list, watch] }
  - { apiGroups: [""], resources: [pods], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [pods/binding], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: example-scheduler }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: example-scheduler }
subjects: [{ kind: ServiceAccount, name: example-scheduler, namespace: kube-system }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: example-scheduler, namespace: kube-system }
spec:
  # Without leader election, two replicas would compete for each pod.
  strategy: { type: Recreate }
  selector: { matchLabels: { app: example-scheduler } }
  template:
    metadata: { labels: { app: example-scheduler } }
    spec:
      serviceAccountName: example-scheduler
      containers:
        - name: scheduler
          image: example-scheduler:1
          imagePullPolicy: Never
          resources: { requests: { cpu: 100m, memory: 128Mi } }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }

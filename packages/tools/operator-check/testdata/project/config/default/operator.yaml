apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: site-defaults }
webhooks:
  - name: defaults.check.example.com
    clientConfig: { service: { namespace: site-system, name: webhook, path: /mutate }, caBundle: Cg== }
    rules: [{ apiGroups: [check.example.com], apiVersions: [v1], resources: [sites], operations: [CREATE] }]
    sideEffects: None
    admissionReviewVersions: [v1]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: sites.check.example.com }
spec:
  group: check.example.com
  names: { kind: Site, plural: sites }
  scope: Namespaced
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: { service: { namespace: site-system, name: webhook, path: /convert } }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
          properties:
            spec:
              type: object
              properties: { replicas: { type: integer, default: 1 }, storage: { type: string }, image: { type: string } }
    - name: v1beta1
      served: true
      storage: false
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: site-operator }
rules:
  - { apiGroups: [check.example.com], resources: [sites], verbs: [list, watch, patch] }
  - { apiGroups: [""], resources: [pods, services], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: site-operator }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: site-operator }
subjects: [{ kind: ServiceAccount, namespace: site-system, name: operator }]
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: webhook }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { settings.yaml: "workers: 2\n" }
---
apiVersion: v1
kind: Service
metadata: { name: webhook }
spec: { selector: { app: operator }, ports: [{ port: 443, targetPort: webhook }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: operator }
spec:
  selector: { matchLabels: { app: operator } }
  template:
    metadata: { labels: { app: operator } }
    spec:
      serviceAccountName: operator
      volumes: [{ name: settings, configMap: { name: settings } }]
      containers:
        - name: manager
          image: lenj.local/site-operator
          args: [--leader-elect, "--metrics-bind-address=:8080", --config, /etc/site/settings.yaml]
          env: [{ name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          ports: [{ name: webhook, containerPort: 9444 }]
          volumeMounts: [{ name: settings, mountPath: /etc/site }]

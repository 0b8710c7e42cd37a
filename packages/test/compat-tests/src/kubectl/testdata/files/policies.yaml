apiVersion: v1
kind: List
items:
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: { name: web }
    spec:
      podSelector: {}
      policyTypes: [Ingress, Egress]
      ingress:
        - { ports: [{ port: 80 }], from: [{ podSelector: { matchLabels: { a: b } }, namespaceSelector: {} }, { ipBlock: { cidr: 10.0.0.0/8 } }] }
        - {}
  - apiVersion: v1
    kind: LimitRange
    metadata: { name: defaults }
    spec: { limits: [{ type: Container, default: { memory: 1Gi } }] }
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: web }
    spec: { minAvailable: 2, selector: { matchLabels: { app: web } } }

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: hibernations.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Hibernation, plural: hibernations}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              target: {type: string}
              asleep: {type: boolean}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - {name: web, image: 'web:1'}

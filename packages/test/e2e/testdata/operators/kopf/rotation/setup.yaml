apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rotations.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Rotation, plural: rotations}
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
              secret: {type: string}
              revision: {type: integer}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: v1
kind: Secret
metadata: {name: webhook}
stringData: {current: initial-example-token}

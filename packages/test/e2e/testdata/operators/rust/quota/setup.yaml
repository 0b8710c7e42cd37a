apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: reservations.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Reservation, plural: reservations}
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
              quota: {type: string}
              pods: {type: integer}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: team}
spec:
  hard: {pods: '10'}

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: seats.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Seat
    plural: seats
    singular: seat
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              pool:
                type: string
              user:
                type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pools.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Pool
    plural: pools
    singular: pool
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size:
                type: integer
          status:
            type: object
            properties:
              used:
                type: integer
              free:
                type: integer
    subresources:
      status: {}

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: migrations.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Migration
    plural: migrations
    singular: migration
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
              image:
                type: string
              version:
                type: string
          status:
            type: object
            properties:
              phase:
                type: string
              reason:
                type: string
    subresources:
      status: {}

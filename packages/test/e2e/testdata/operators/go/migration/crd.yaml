apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: migrations.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: Migration
    plural: migrations
    singular: migration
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
            required:
            - statement
            properties:
              statement:
                type: string
          status:
            type: object
            properties:
              phase:
                type: string
              reason:
                type: string

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: schemas.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Schema, plural: schemas}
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
              version: {type: integer}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: apiclients.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: ApiClient
    plural: apiclients
    singular: apiclient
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
            - scopes
            properties:
              scopes:
                type: array
                items:
                  type: string
          status:
            type: object
            properties:
              keyHash:
                type: string

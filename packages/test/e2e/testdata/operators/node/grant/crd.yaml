apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: accessgrants.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: AccessGrant
    plural: accessgrants
    singular: accessgrant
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
            - user
            - role
            - namespace
            properties:
              user:
                type: string
              role:
                type: string
              namespace:
                type: string
          status:
            type: object
            properties:
              phase:
                type: string

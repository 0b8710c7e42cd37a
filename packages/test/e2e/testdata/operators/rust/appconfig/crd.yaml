apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: appconfigs.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: AppConfig
    plural: appconfigs
    singular: appconfig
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
            - deployment
            - settings
            properties:
              deployment:
                type: string
              settings:
                type: object
                additionalProperties:
                  type: string
          status:
            type: object
            properties:
              checksum:
                type: string

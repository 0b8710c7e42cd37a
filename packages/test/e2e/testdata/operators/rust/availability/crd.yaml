apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicelevels.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: ServiceLevel
    plural: servicelevels
    singular: servicelevel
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
            - min
            - max
            properties:
              deployment:
                type: string
              min:
                type: integer
              max:
                type: integer
          status:
            type: object
            properties:
              observedGeneration:
                type: integer

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hibernations.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Hibernation
    plural: hibernations
    singular: hibernation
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
              deployment:
                type: string
              asleep:
                type: boolean
          status:
            type: object
            properties:
              phase:
                type: string
              observedGeneration:
                type: integer
              since:
                type: string
    subresources:
      status: {}

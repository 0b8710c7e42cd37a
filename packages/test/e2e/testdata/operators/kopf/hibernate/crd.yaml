apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hibernations.example.com
spec:
  group: example.com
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
            required:
            - selector
            - asleep
            properties:
              selector:
                type: string
              asleep:
                type: boolean
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true

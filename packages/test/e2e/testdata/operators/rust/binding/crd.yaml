apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicebindings.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: ServiceBinding
    plural: servicebindings
    singular: servicebinding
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
            - service
            properties:
              service:
                type: string
          status:
            type: object
            properties:
              phase:
                type: string

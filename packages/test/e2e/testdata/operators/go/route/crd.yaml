apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: routes.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: Route
    plural: routes
    singular: route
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
            - host
            - service
            - port
            properties:
              host:
                type: string
              service:
                type: string
              port:
                type: integer
          status:
            type: object
            properties:
              host:
                type: string
              observedGeneration:
                type: integer

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: availabilities.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Availability
    plural: availabilities
    singular: availability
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
              app:
                type: string
              minAvailable:
                type: integer

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: flagsets.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: FlagSet
    plural: flagsets
    singular: flagset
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
              configMap:
                type: string
              enabled:
                type: array
                items:
                  type: string

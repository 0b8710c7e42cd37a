apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: runners.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Runner
    plural: runners
    singular: runner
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
              buildNamespace:
                type: string

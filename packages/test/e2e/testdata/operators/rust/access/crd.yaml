apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: grants.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Grant
    plural: grants
    singular: grant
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
              user:
                type: string
              role:
                type: string

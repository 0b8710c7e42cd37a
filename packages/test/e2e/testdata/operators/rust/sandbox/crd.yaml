apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sandboxes.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Sandbox
    plural: sandboxes
    singular: sandbox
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
              image:
                type: string

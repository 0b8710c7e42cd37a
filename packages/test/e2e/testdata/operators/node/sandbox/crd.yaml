apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sandboxes.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: Sandbox
    plural: sandboxes
    singular: sandbox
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
            - user
            properties:
              user:
                type: string
          status:
            type: object
            properties:
              claim:
                type: string

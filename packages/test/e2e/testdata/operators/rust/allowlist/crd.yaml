apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: allowedranges.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: AllowedRange
    plural: allowedranges
    singular: allowedrange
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
            - cidr
            properties:
              cidr:
                type: string

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: secretmirrors.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: SecretMirror
    plural: secretmirrors
    singular: secretmirror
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
            - secret
            - namespaces
            properties:
              secret:
                type: string
              namespaces:
                type: array
                items:
                  type: string
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true

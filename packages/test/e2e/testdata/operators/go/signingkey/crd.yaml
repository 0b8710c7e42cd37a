apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: signingkeys.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: SigningKey
    plural: signingkeys
    singular: signingkey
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
            - issuer
            properties:
              issuer:
                type: string
          status:
            type: object
            properties:
              fingerprint:
                type: string

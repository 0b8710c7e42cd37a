apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hostrecords.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: HostRecord
    plural: hostrecords
    singular: hostrecord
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
            - host
            - address
            properties:
              host:
                type: string
              address:
                type: string
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true

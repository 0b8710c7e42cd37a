apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hostrecords.bench.example.com
spec:
  group: bench.example.com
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
            properties:
              host:
                type: string
              address:
                type: string

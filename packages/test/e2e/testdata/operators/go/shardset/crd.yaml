apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: shardsets.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: ShardSet
    plural: shardsets
    singular: shardset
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
            - shards
            properties:
              shards:
                type: integer
          status:
            type: object
            properties:
              ready:
                type: integer

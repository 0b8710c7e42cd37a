apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: workspaces.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Workspace
    plural: workspaces
    singular: workspace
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
              shards:
                type: integer
          status:
            type: object
            properties:
              shard:
                type: string
    subresources:
      status: {}

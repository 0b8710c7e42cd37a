apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gameservers.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: GameServer
    plural: gameservers
    singular: gameserver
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
              port:
                type: integer

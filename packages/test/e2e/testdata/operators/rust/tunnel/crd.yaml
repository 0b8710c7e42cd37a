apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tunnels.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Tunnel
    plural: tunnels
    singular: tunnel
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
              endpoint:
                type: string

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: caches.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Cache
    plural: caches
    singular: cache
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
              size:
                type: string
              retain:
                type: boolean

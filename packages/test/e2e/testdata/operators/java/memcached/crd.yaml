apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: memcacheds.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: Memcached
    plural: memcacheds
    singular: memcached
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
            - replicas
            - megabytes
            properties:
              replicas:
                type: integer
              megabytes:
                type: integer
          status:
            type: object
            properties:
              phase:
                type: string
              observedGeneration:
                type: integer

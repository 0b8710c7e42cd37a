apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pipelines.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Pipeline
    plural: pipelines
    singular: pipeline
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
              shipper:
                type: string
              filters:
                type: array
                items:
                  type: string

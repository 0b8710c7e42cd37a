apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: reports.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Report
    plural: reports
    singular: report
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
              schedule:
                type: string
              query:
                type: string
              paused:
                type: boolean

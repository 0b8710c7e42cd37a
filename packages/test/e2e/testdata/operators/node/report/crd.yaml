apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scheduledreports.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: ScheduledReport
    plural: scheduledreports
    singular: scheduledreport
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
            - schedule
            - query
            properties:
              schedule:
                type: string
              query:
                type: string
          status:
            type: object
            properties:
              phase:
                type: string
              observedGeneration:
                type: integer

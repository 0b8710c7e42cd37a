# A CRD with two versions, status and scale subresources, printer columns, a CEL rule and a selectable field.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: crontabs.stable.example.com
spec:
  group: stable.example.com
  scope: Namespaced
  names:
    plural: crontabs
    singular: crontab
    kind: CronTab
    shortNames: [ct]
    categories: [all]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale: { specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector }
      additionalPrinterColumns:
        - { name: Schedule, type: string, jsonPath: .spec.schedule }
        - { name: Replicas, type: integer, jsonPath: .spec.replicas }
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      selectableFields:
        - { jsonPath: .spec.schedule }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              description: The desired state.
              required: [schedule]
              x-kubernetes-validations:
                - { rule: "self.replicas <= self.maxReplicas", message: "replicas must not exceed maxReplicas" }
              properties:
                schedule: { type: string, description: When it runs, minLength: 9 }
                replicas: { type: integer, default: 1, minimum: 0 }
                maxReplicas: { type: integer, default: 10 }
            status:
              type: object
              properties:
                replicas: { type: integer }
                selector: { type: string }
                conditions:
                  type: array
                  items:
                    type: object
                    required: [type]
                    properties: { type: { type: string }, status: { type: string } }
    - name: v1alpha1
      served: true
      storage: false
      deprecated: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                schedule: { type: string }
                replicas: { type: integer }
                maxReplicas: { type: integer }
---
apiVersion: stable.example.com/v1
kind: CronTab
metadata:
  name: nightly
  labels: { team: night }
spec:
  schedule: "0 3 * * *"

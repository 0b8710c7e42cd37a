apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenants.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Tenant
    plural: tenants
    singular: tenant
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
              pods:
                type: integer
          status:
            type: object
            properties:
              observedGeneration:
                type: integer
              lastSyncTime:
                type: string
    subresources:
      status: {}

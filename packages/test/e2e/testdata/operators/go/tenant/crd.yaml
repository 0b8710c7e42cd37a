apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenants.example.com
spec:
  group: example.com
  scope: Cluster
  names:
    kind: Tenant
    plural: tenants
    singular: tenant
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
            - pods
            properties:
              pods:
                type: integer
          status:
            type: object
            properties:
              namespace:
                type: string

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sites.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Site
    plural: sites
    singular: site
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
              host:
                type: string
              port:
                type: integer

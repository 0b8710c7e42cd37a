apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: proxies.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names:
    kind: Proxy
    plural: proxies
    singular: proxy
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
              upstream:
                type: string

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: discounts.shop.example.com
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: discounts, singular: discount, kind: Discount }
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
                rates:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [item]
                  items:
                    type: object
                    required: [item]
                    properties:
                      item: { type: string }
                      percent: { type: integer, minimum: 0, maximum: 100 }

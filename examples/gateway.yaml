# A Gateway and an HTTPRoute for the Service of service.yaml. Apply gateway-api.yaml first.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: lab }
spec:
  gatewayClassName: lenj
  listeners: [{ name: http, port: 80, protocol: HTTP }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: lab }]
  hostnames: [shop.localhost]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
      filters: [{ type: RequestHeaderModifier, requestHeaderModifier: { set: [{ name: x-shop, value: "1" }] } }]

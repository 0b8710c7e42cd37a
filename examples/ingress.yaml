# An Ingress for the Service of service.yaml. The lab's ingress proxy serves it on 127.0.0.1.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules:
    - host: web.localhost
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]

apiVersion: v1
kind: ServiceAccount
metadata: { name: app }
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ name: http, port: 8080 }, { name: grpc, port: 8081 }] }
---
apiVersion: v1
kind: Service
metadata: { name: peers }
spec: { clusterIP: None, selector: { app: app }, ports: [{ name: http, port: 8080 }] }

apiVersion: v1
kind: Service
metadata:
  name: pooler
spec:
  selector:
    app: pooler
  ports:
  - port: 6432

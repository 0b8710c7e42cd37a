# A headless Service has no cluster IP. Its name resolves to the addresses of the ready pods.
apiVersion: v1
kind: Service
metadata:
  name: web-pods
spec:
  clusterIP: None
  selector:
    app: web
  ports:
    - name: http
      port: 8080

# A stable cluster IP and name for the pods of deployment.yaml. Port 80 forwards to port 8080 of a ready pod.
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: web
  ports:
    - name: http
      port: 80
      targetPort: 8080

# One pod with one container. If its node fails, nothing recreates it; use a Deployment for that.
apiVersion: v1
kind: Pod
metadata:
  name: hello
  labels:
    app: hello
spec:
  containers:
    - name: web
      image: lenj.local/web:1
      ports:
        - name: http
          containerPort: 8080

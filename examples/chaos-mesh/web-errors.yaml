# For ten minutes, the pods of examples/deployment.yaml respond to GET / late and with 503. Their readiness probe has another path,
# so they stay Ready. Needs a lab that was started with `lenj up --chaos-mesh`.
apiVersion: chaos-mesh.org/v1alpha1
kind: HTTPChaos
metadata:
  name: web-errors
spec:
  selector:
    labelSelectors:
      app: web
  mode: all
  duration: 10m
  port: 8080
  method: GET
  path: /
  target: Response
  delay: 200ms
  replace:
    code: 503

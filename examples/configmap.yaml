# Configuration that is separate from the image. pod-with-config.yaml uses it as environment variables and as files.
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  greeting: hello
  server.properties: |
    colour=blue
    retries=3

apiVersion: example.com/v1
kind: AppConfig
metadata:
  name: api
spec:
  deployment: api
  settings:
    LOG_LEVEL: info

# A Secret holds confidential configuration. `stringData` takes plain text; the API stores and returns it as base64 in `data`.
apiVersion: v1
kind: Secret
metadata:
  name: credentials
type: Opaque
stringData:
  username: sailor
  password: correct-horse

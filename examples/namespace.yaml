# A namespace scopes object names. Deleting it deletes everything in it.
apiVersion: v1
kind: Namespace
metadata:
  name: demo
  labels:
    purpose: demonstration

apiVersion: example.com/v1
kind: AccessGrant
metadata:
  name: oncall
spec:
  user: alice
  role: view
  namespace: production

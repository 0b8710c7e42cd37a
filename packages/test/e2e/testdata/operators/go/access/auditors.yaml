apiVersion: example.com/v1
kind: Grant
metadata: {name: auditors}
spec:
  namespaces: [billing, search, shop]

apiVersion: v1
kind: ConfigMap
metadata:
  name: dns-hosts
data:
  router: 192.0.2.1 router.office.example

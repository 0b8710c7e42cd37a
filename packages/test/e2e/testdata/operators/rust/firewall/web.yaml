apiVersion: example.com/v1
kind: Firewall
metadata: {name: web}
spec: {allow: 10.0.0.0/8}

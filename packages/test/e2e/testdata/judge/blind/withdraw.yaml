apiVersion: v1
kind: ConfigMap
metadata: { name: legacy, labels: { route: withdrawn } }

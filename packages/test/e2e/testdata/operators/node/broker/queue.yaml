apiVersion: example.com/v1
kind: Broker
metadata: {name: queue}
spec: {replicas: 1}

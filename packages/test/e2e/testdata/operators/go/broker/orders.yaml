apiVersion: bench.example.com/v1
kind: Broker
metadata:
  name: orders
spec:
  image: rabbitmq:4
  replicas: 1

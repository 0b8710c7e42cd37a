command:
- ../operators
- broker
setup:
- crd.yaml
steps:
- apply: orders.yaml
- patch: broker/orders
  merge:
    spec:
      replicas: 2

command:
- ../operators
- tenant
setup:
- crd.yaml
steps:
- apply: payments.yaml
- patch: tenant/payments
  merge:
    spec:
      pods: 20

command:
- node
- ../flags.js
setup:
- crd.yaml
- setup.yaml
steps:
- apply: checkout.yaml
- patch: flagset/checkout
  merge:
    spec:
      enabled:
      - wallet
      - coupons

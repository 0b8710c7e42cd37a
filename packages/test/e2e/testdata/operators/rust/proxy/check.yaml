command:
- ../target/debug/operators
- proxy
setup:
- crd.yaml
steps:
- apply: edge.yaml
- patch: proxy/edge
  merge:
    spec:
      upstream: green:8080

namespace: site-system
resources: [operator.yaml]

command: [../operators, signingkey]
setup: [crd.yaml]
steps:
  - apply: tokens.yaml
  - { patch: signingkey/tokens, merge: { spec: { issuer: accounts } } }

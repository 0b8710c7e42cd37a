command: [../operators, signer]
setup: [setup.yaml]
steps:
- {apply: sessions.yaml}
- {delete: signingkey/sessions}

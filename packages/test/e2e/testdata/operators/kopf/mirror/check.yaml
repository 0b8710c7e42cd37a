command: [../env/bin/kopf, run, --standalone, --all-namespaces, ../mirror.py]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: mail.yaml
  - { patch: secretmirror/mail, merge: { spec: { namespaces: [team-b, team-c] } } }
  - delete: secretmirror/mail

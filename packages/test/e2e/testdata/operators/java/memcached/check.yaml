command: [java, -jar, ../target/operators.jar, memcached]
setup: [crd.yaml]
steps:
  - apply: sessions.yaml
  - { patch: memcached/sessions, merge: { spec: { replicas: 3, megabytes: 128 } } }
  - delete: memcached/sessions

name: PostgreSQL fails over with asynchronous replication
description: >-
  The primary loses its connection to the standby, which is then promoted.
  The commits in between exist only on the old primary. Expect FAILED.
namespace: chaos-postgres-async
manifests: [manifests.yaml]
duration: 8s
load:
  clients:
    - { name: postgres, model: set, in: pod/client, run: 'eval "$CLIENT"' }
probes:
  - name: replication
    phases: before
    in: pod/client
    run: psql -h postgres -At -c "select sync_state from pg_stat_replication where state = 'streaming'"
    output: ^async$
faults:
  - at: 2s
    partition: { pods: role=primary }
    from: { pods: role=standby }
    for: 60s
    until: { object: pod/postgres-b, cel: "object.metadata.labels.role == 'primary'" }
steps:
  - { at: 7s, name: failover, run: [sh, failover.sh] }

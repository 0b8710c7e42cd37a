name: PostgreSQL fails over with synchronous replication
description: >-
  The primary loses its connection to the standby, which is then promoted.
  Commits wait for the standby, so none is acknowledged in between. Expect PASSED.
namespace: chaos-postgres-sync
manifests: [manifests.yaml]
setup:
  - in: pod/postgres-a
    run: psql -h localhost -c "alter system set synchronous_standby_names = '*'" -c 'select pg_reload_conf()'
duration: 8s
load:
  clients:
    - { name: postgres, model: set, in: pod/client, run: 'eval "$CLIENT"' }
probes:
  - name: replication
    phases: before
    in: pod/client
    run: psql -h postgres -At -c "select sync_state from pg_stat_replication where state = 'streaming'"
    output: ^sync$
faults:
  - at: 2s
    partition: { pods: role=primary }
    from: { pods: role=standby }
    for: 60s
    until: { object: pod/postgres-b, cel: "object.metadata.labels.role == 'primary'" }
steps:
  - { at: 7s, name: failover, run: [sh, failover.sh] }

#!/bin/sh
# What a failover manager does: take the primary out of service, promote the standby, and send clients to it.
set -eu
kubectl -n "$LENJ_NAMESPACE" label --overwrite pod/postgres-a role=failed
kubectl -n "$LENJ_NAMESPACE" exec postgres-b -- psql -h localhost -c 'select pg_promote()'
kubectl -n "$LENJ_NAMESPACE" label --overwrite pod/postgres-b role=primary

name: The release db loses power
description: >-
  All nodes lose power three times, because a cut just after an fsync has nothing to lose.
  Install the chart as the release db first, in a lab with --volatile-volumes.
duration: 20s
load:
  stores:
    - { name: db, kind: redis, address: "db:6379", timeout: 1s }
faults:
  - { at: 2s, power-off: node/all, for: 1s }
  - { at: 10s, power-off: node/all, for: 1s }
  - { at: 18s, power-off: node/all, for: 1s }

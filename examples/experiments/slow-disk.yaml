name: A slow disk, and a full one
description: >-
  What the store acknowledges is on the disks of a majority. So a slow disk costs nothing while its replica follows, and everybody waits for the
  leader's. A replica whose disk is full ends, and comes back when there is room.
load:
  writes: { clients: 4 }
duration: 50s
faults:
  - at: 3s
    io-fault: store/follower
    latency: 300ms
    for: 8s
  - at: 14s
    io-fault: store/leader
    latency: 300ms
    for: 8s
  - at: 25s
    io-fault: store/follower
    error: full
    for: 8s
expect:
  writeGap: 15s
  healedWithin: 60s

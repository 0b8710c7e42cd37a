name: A slow and lossy network
description: >-
  A follower of the store gets a bad link, then the leader does. Writes need a majority, so one slow follower costs nothing; a slow leader
  costs everybody.
load:
  writes: { clients: 4 }
duration: 40s
faults:
  - at: 5s
    slow: store/follower
    loss: 20%
    rate: 1mbit
    for: 10s
  - at: 20s
    slow: store/leader
    delay: 30ms
    loss: 10%
    for: 10s
expect:
  writeGap: 10s
  healedWithin: 30s

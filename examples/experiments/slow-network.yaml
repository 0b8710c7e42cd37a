name: A slow and lossy network
description: >-
  A follower of the store gets a bad link, then the leader does. Writes need a quorum, so one slow follower adds no latency,
  but a slow leader delays every write.
load:
  writes: { clients: 4 }
duration: 40s
faults:
  - { at: 5s, loss: store/follower, percent: 20%, for: 5s }
  - { at: 10s, bandwidth: store/follower, rate: 100kbit, for: 5s }
  - { at: 20s, delay: store/leader, latency: 30ms, for: 10s }
  - { at: 20s, loss: store/leader, percent: 10%, for: 10s }
expect:
  writeGap: 10s
  healedWithin: 30s

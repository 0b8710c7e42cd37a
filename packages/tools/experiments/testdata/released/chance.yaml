name: Faults by chance
description: >-
  Every five seconds something else breaks. The seed decides what; `--seed` repeats a run.
load:
  writes: { clients: 4 }
duration: 60s
random:
  every: 5s
  choose:
    - kill: store/random
    - kill: apiserver-1
    - { pause: store/leader, for: 3s }
    - { cut: store/follower, for: 4s }
    - kill: node/random/kubelet
    - kill: node/random/runtime
expect:
  healedWithin: 90s

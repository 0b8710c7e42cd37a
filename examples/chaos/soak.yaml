name: An hour of random faults
description: >-
  Faults hit the control plane, the nodes and the pods of an etcd cluster, while clients write to the Kubernetes API and to etcd.
  Both must stay consistent. It needs a lab with the default topology, and the etcd image. Expect PASSED.
namespace: chaos-soak
manifests: [etcd/manifests.yaml]
duration: 1h
load:
  writes: { clients: 2, perSecond: 4 }
  clients:
    - name: etcd
      model: register
      run: [node, etcd/client.mjs]
      forward: { ETCD_0: "etcd-0.etcd:2379", ETCD_1: "etcd-1.etcd:2379", ETCD_2: "etcd-2.etcd:2379" }
random:
  every: 30s
  choose:
    - { kill: store/leader }
    - { kill: apiserver/random }
    - { kill: controller-manager/random }
    - { kill: node/random/kubelet }
    - { pause: store/random, for: 8s }
    - { partition: store/leader, for: 8s }
    - { partition: node/random, for: 8s }
    - { power-off: node/random, for: 5s }
    - { kill: { pods: app=etcd } }
    - { kill: { pods: app=etcd }, delete: true }
    - { pause: { pods: app=etcd }, for: 8s }
    - { partition: { pods: app=etcd }, from: { pods: app=etcd }, for: 8s }
    - { delay: { pods: app=etcd }, latency: 100ms, for: 8s }
    - { loss: { pods: app=etcd }, percent: 20%, for: 8s }
    - { io-fault: { pods: app=etcd }, latency: 100ms, for: 8s }
expect:
  healedWithin: 6m # a container that was killed several times is in back-off for up to five minutes

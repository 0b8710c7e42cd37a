name: etcd under random faults, with serializable reads
description: A member serves these reads from its own copy, even while it is partitioned. Expect FAILED.
namespace: chaos-etcd-serializable
manifests: [manifests.yaml]
duration: 24s
load:
  clients:
    - name: etcd
      model: register
      run: [node, client.mjs, --serializable]
      forward: { ETCD_0: "etcd-0.etcd:2379", ETCD_1: "etcd-1.etcd:2379", ETCD_2: "etcd-2.etcd:2379" }
probes:
  - { name: leader, phases: [before, after], metric: etcd_server_has_leader, url: "http://etcd-0.etcd:2379/metrics", min: 1 }
faults: # so that every seed has a partition
  - { at: 1s, partition: { pods: app=etcd }, from: { pods: app=etcd }, for: 6s }
random:
  from: 8s
  every: 4s
  choose:
    - { kill: { pods: app=etcd }, delete: true }
    - { pause: { pods: app=etcd }, for: 3s }
    - { partition: { pods: app=etcd }, from: { pods: app=etcd }, for: 3s }
    - { partition: { pods: app=etcd }, from: { pods: app=etcd }, direction: in, for: 3s }

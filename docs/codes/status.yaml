title: Starting a lab, and its status
codes:
  no-container-backend:
    example: Cannot start a lab that runs containers.
    meaning: The host has neither usable namespaces nor Docker. A lab that `npm start` created on such a host has fake nodes, and its pods get the event `this lab cannot run containers`.
    remedy: Apply the fix that `lenj doctor` prints. If a lab exists, run `lenj down --purge`. Then run `lenj up`.
  port-in-use:
    example: "Cannot start the lab: listen tcp 127.0.0.1:6443: bind: address already in use. Choose another port with --port."
    meaning: Another process has the port. A lab keeps the ports that you chose, and replaces only those that it chose itself.
    remedy: Free the port, or choose another with the flag that the message names.
  option-needs-restart:
    example: The lab is up with --nodes 3, which `lenj up` cannot change while it runs.
    meaning: The option takes effect only when the lab starts.
    remedy: Run `lenj down`, and then the same `lenj up`. The cluster's objects are kept. For the number of nodes, use `lenj scale nodes`.
  lab-file-damaged:
    example: "Cannot start the lab: /home/me/.lenj/pki/ca.key is damaged or missing."
    meaning: >-
      `lenj up` stops for a damaged `lab.json`, cluster CA or service account key. It replaces other certificates and removes unusable images by itself.
      A start does not verify the content of image layers; `lenj rewind` and `lenj fork` do.
    remedy: >-
      Follow the message to keep the lab's data, or start over with `lenj down --purge`. If a pull reports a wrong digest, load or push that image again.
      If you changed unpacked layers in the state directory's `hosts/images`, stop the lab and move that directory away, so that nodes unpack their images again.
  start-unfinished:
    example: only 200 of 500 fake nodes Ready
    meaning: The start is waiting for this step. `lenj up` gives up after two minutes without progress, plus two seconds for each process. The lab keeps trying until `lenj down`.
    remedy: On a busy host, run `lenj up` again, or set a total time with `--timeout`.
  process-keeps-exiting:
    example: "The lab did not start: scheduler-1 keeps exiting (exit code 1: Failed to start: unknown plugin \"Absent\")"
    meaning: A process that the lab needs has exited five times. The message quotes its last error.
    remedy: Correct the cause; `lenj logs NAME` has more. `lenj up --reset-components` removes your component settings.
  process-restarting:
    example: scheduler-1 is down (SIGKILL); it is restarting
    meaning: The process has exited. It is restarted after a delay that doubles up to ten seconds.
    remedy: If that repeats, `lenj logs NAME` and `lenj events` give the cause.
  process-stopped:
    example: "store-1 is down (SIGKILL): `lenj start store-1`"
    meaning: The process was stopped and is not restarted, as after `lenj kill --hold`. During a start, it may be waiting for its turn.
    remedy: Run `lenj start NAME`.
  process-paused:
    example: "scheduler-1 is paused: `lenj resume scheduler-1`"
    meaning: The process was stopped with SIGSTOP, as by `lenj pause`.
    remedy: Run `lenj resume NAME`.
  process-partitioned:
    example: "dns-1 is partitioned from the api-server: end that fault with `lenj clear --all`"
    meaning: An injected partition separates a process or node from the API server, or an API server from its load balancer.
    remedy: End the fault, which `lenj faults` lists.
  process-not-ready:
    example: "scheduler-1 is not ready: it fails its readiness check (last error of scheduler-1: Failed to acquire or renew the lease: failed calling webhook \"check.example.com\")"
    meaning: >-
      The process runs, but does not pass `/readyz`. An API server needs the store, a scheduler or controller manager needs its Lease, and a proxy needs
      its latest sync to have succeeded. A process has 2 s to respond (a store member 1 s), and an injected delay adds ten times its latency, at most 20 s.
      The check is skipped if your flags turn it off or bind it to loopback.
    remedy: >-
      Read the quoted error and `lenj logs NAME`, and run `lenj doctor`. If your webhook matches Leases and is down, delete its configuration with kubectl,
      or exclude `kube-system` and `kube-node-lease` from it. If you edited a `system:` role or its binding, restore it.
  api-not-responding:
    example: the api-server is not responding
    meaning: A list of the nodes failed or timed out, so their state is unknown.
    remedy: Resolve the other problems first. `lenj logs apiserver-1` has the server's own errors.
  node-not-ready:
    example: "node-1 is not Ready: its kubelet has not reported since it started"
    meaning: >-
      The node is not registered, has not reported Ready since its kubelet started, or still has a `not-ready` or `unreachable` taint. While another node
      works, this is only a warning for a remote or autoscaled node, and for one that you stopped or gave a network fault.
    remedy: >-
      See `lenj logs NODE/kubelet` and `lenj doctor`. A node added by `lenj join` needs UDP port 4789 to be open between the hosts; see `logs/machines.log`
      in the state directory.
  node-powered-off:
    example: "node-3 is powered off: `lenj power on node-3`"
    meaning: The node was powered off. The lab stays ready while another node works.
    remedy: Run `lenj power on NODE`.
  node-frozen:
    example: "node-1 is frozen: `lenj resume node-1`"
    meaning: The whole node is paused. Its containers stay stopped even if you resume each of its processes.
    remedy: Run `lenj resume NODE`.
  default-account-missing:
    example: the default ServiceAccount is missing in the namespace default
    meaning: The API server refuses pods until the controller manager has created this account.
    remedy: If it lasts, `lenj doctor` lists the controller's error.
  default-account-disabled:
    example: "the default ServiceAccount is missing in the namespace default: --controllers disables serviceaccount-controller"
    meaning: Your flag turns off the controller that creates the account. This is a warning.
    remedy: Create the account yourself, or restart the lab without the flag.
  dns-not-answering:
    example: dns-1 does not resolve kubernetes.default
    meaning: >-
      A DNS server does not answer, the Service `kube-dns` is missing or has no endpoints, or a node has not reached that Service since its proxy
      started or the partitions changed. One DNS server is enough. The process backend has no DNS.
    remedy: >-
      End any network fault on that path. If you edited the Corefile or the Service, undo that. If you deleted the Service, run `lenj down` and `lenj up`.
  dns-pod-missing:
    example: cluster DNS is stopped, because coredns has no pod on a node
    meaning: In a lab with system pods, a DNS server runs only while its pod exists. This is a warning.
    remedy: Run `kubectl scale -n kube-system deployment/coredns --replicas=2`.
  pod-network-missing:
    example: "node-1 is not Ready: Network plugin returns error: cni plugin not initialized: install a CNI plugin, because this lab has no pod network of its own"
    meaning: >-
      In a lab with `--no-pod-network`, or a kind cluster with `disableDefaultCNI`, the node has no usable configuration in `/etc/cni/net.d`, or lacks a plugin
      that it names. Only pods with `hostNetwork` start there. This is a warning.
    remedy: Install a [CNI plugin](network-settings.md#cni-plugins). If you have, look at its pod on that node.
  load-balancer-address-taken:
    example: Service default/web has the address 10.200.8.1, in a range that the lab uses itself
    meaning: >-
      Another load balancer, such as MetalLB, chose an address that each kind cluster keeps to itself. Other clusters and `lenj run` do not reach it. This is a warning.
    remedy: Give that load balancer a [free range](kind-settings.md#the-shared-network).
  two-pod-networks:
    example: on node-1, pods do not use /etc/cni/net.d/10-mine.conflist, because /etc/cni/net.d/10-lenj.conflist comes first
    meaning: >-
      A CNI plugin was installed on a node that has the built-in network. Either pods do not use it, or they use it beside Lenj's routes and NetworkPolicies, so
      a test may pass without the plugin. The Node has the condition `SinglePodNetwork=False`, and new pods get a `TwoPodNetworks` event. This is a warning, but experiments refuse the lab.
    remedy: Create the lab with `--no-pod-network`, or the kind cluster with `disableDefaultCNI`. Otherwise, remove the plugin's file from the node.
  proxy-pod-missing:
    example: "node-1/proxy is stopped: the DaemonSet kube-system/kube-proxy has no pod on its node"
    meaning: In a lab with system pods, a proxy runs only while its pod exists. This is a warning.
    remedy: Restore the DaemonSet, unless you are replacing the proxy.
  store-no-leader:
    example: store-2 has no leader
    meaning: The member knows no Raft leader. The lab is ready while a majority of the members follow one.
    remedy: Wait for the election. If it lasts, start the members that are down, and end partitions between them.
  store-member-failing:
    example: "store-2 keeps exiting (exit code 1: Failed to start: member 1f has already been bootstrapped)"
    meaning: >-
      A member exits soon after each start, usually because its data is lost or damaged. After a crash, a member refuses a Raft log that is damaged in the
      middle, but takes a damaged end for an interrupted write.
    remedy: If the quoted error is about its data, run `lenj replace NAME`, which does the work of the `lenj-store` commands that the error may name.
  store-quorum-lost:
    example: "store-1 keeps exiting (exit code 1: its raft log is damaged): too few members are left to replace it."
    meaning: Half or more of the members keep exiting. Replacing a member needs a majority.
    remedy: If the quoted error is about their data, use `lenj rewind SNAPSHOT` or `lenj restore BACKUP`, or start over with `lenj down --purge`.
  store-no-space:
    example: the store has raised the alarm NOSPACE
    meaning: The store's data, with up to ten minutes of history, exceeds its quota of 2 GiB. Writes fail with `database space exceeded`.
    remedy: >-
      Restart with `lenj up --component-arg store:--quota-backend-bytes=4000000000`. Or delete objects (a namespace cannot be deleted yet), and drop the
      history with `eval "$(lenj env)" && etcdctl compact --physical REVISION && etcdctl defrag && etcdctl alarm disarm`.
  store-alarm:
    example: the store has raised the alarm CORRUPT
    meaning: The store has raised an alarm other than NOSPACE. CORRUPT means that the data of its members differs.
    remedy: See the members' logs, and replace the damaged member with `lenj replace NAME`.
  state-disk-full:
    example: the disk that holds the state directory is full
    meaning: The store cannot write, and logs are dropped.
    remedy: Free some space. The lab recovers without a restart.
  controller-failing:
    example: the serviceaccount controller keeps failing
    meaning: >-
      If a controller fails on one object for ten seconds, `lenj status` lists it under "Failing reconciles" (`failingReconciles` in JSON), and `lenj why`
      shows the error. Conflicts, and waits for a cache, are listed after 30 seconds. The controller manager logs `Reconcile keeps failing`, and later
      `Reconcile recovered`. This warning is added, and the log level is `error`, if the cause is in the cluster: server errors, lost responses, throttling
      or an edited role. The level is `warn` if the cause is in the object: a quota, a webhook, an invalid pod template or a missing ServiceAccount.
      Neither changes the exit code.
    remedy: >-
      Correct the cause. As in upstream Kubernetes, the delay between attempts doubles up to 1,000 seconds, and the entry remains until the next one.
      A change to the object, such as a new annotation, starts that attempt at once.
  egress-failing:
    example: "egress is down: slirp4netns has exited and is restarting (see logs/egress.log)"
    meaning: Pods cannot reach the host or anything outside the lab, because a helper process or its link is gone. This is a warning.
    remedy: If it lasts, run `lenj down` and `lenj up`.
  cleanup-failing:
    example: "cannot undo \"node-1 is cordoned\" yet, retrying: the api-server is not responding"
    meaning: The lab has failed to remove a fault, or an object that it created. It retries every second. This is a warning.
    remedy: Resolve the quoted error.

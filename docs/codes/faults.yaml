title: Faults
codes:
  fault-needs-real-node:
    example: "Cannot inject pause into pod/default/web-0: its node fake-1 is powered off, fake or on another host"
    meaning: A fault on a pod acts on the pod's processes and network namespace, so the pod must run on a real node of a namespaces or Compose lab, on the lab's own host.
    remedy: Power the node on, or move the pod to such a node with a `nodeSelector`.
  fault-on-host-network:
    example: "Cannot inject delay into pod/default/agent: the pod uses the network of node-1; target that node instead"
    meaning: A pod with `hostNetwork` has no network namespace of its own, so a network, DNS or HTTP fault would affect its whole node.
    remedy: Inject a network fault into the node, or inject the fault into the pod's clients.
  fault-needs-ptrace:
    example: "Cannot inject io-fault into pod/default/db-0: cannot trace container db. Check that the host allows ptrace and that no debugger is attached."
    meaning: "`io-fault`, and `clock-skew` on a pod, use ptrace. A process can have only one tracer, and a host can forbid tracing."
    remedy: Detach any debugger or strace from the process. Check `sysctl kernel.yama.ptrace_scope`, and the seccomp profile if the lab runs in a container.
  fault-needs-nfqueue:
    example: "Cannot inject delay into pod/default/web-0: the kernel lacks the module nfnetlink_queue. Load it with `sudo modprobe nfnetlink_queue`."
    meaning: "`delay` and `bandwidth` on a pod hold its packets in the kernel's NFQUEUE."
    remedy: Load the module. If the kernel does not have it, inject the fault into the pod's node.
  delay-needs-netem:
    example: "Cannot inject delay: the kernel has no sch_netem, and this user cannot open /dev/net/tun. A delay of a pod needs neither."
    meaning: A `delay` of a host uses the kernel's netem. Without netem, it needs Linux 5.16, nft 1.0.1 and access to `/dev/net/tun`.
    remedy: Run `sudo modprobe sch_netem`, or grant access to `/dev/net/tun`, or delay a pod instead.
  damage-matches-no-file:
    example: "Cannot inject kill into pod/default/db-0: no file with data other than zeros matches /data/*.wal. Its PVCs and emptyDirs have /data/db.log."
    meaning: Nothing was killed. `--damage` needs a file that has data, in a writable PVC or `emptyDir`. The pattern has no braces, and symbolic links are not followed.
    remedy: Use a pattern that matches one of the listed paths, or wait until the store has written to the file.
  stress-needs-cgroups:
    example: "Cannot inject stress into pod/default/web-0: this lab has no cgroups. See `lenj doctor`."
    meaning: "`stress` on a pod runs in the container's cgroup, so that it counts against the container's limits."
    remedy: Run `lenj doctor`, which says how to give the lab cgroups on this host.
  clock-skew-needs-x86-64:
    example: clock-skew on a pod needs an x86-64 host, not arm64
    meaning: Lenj shifts a pod's clock by changing machine code in its processes, which it can do only on x86-64.
    remedy: Run the test on an x86-64 host. The `clock-skew` of a component has no such requirement.
  faults-contradict:
    example: "The code of this api-error contradicts fault 1: serviceaccount/shop/operator has a fault that fails API requests with 409. Clear that first."
    meaning: >-
      An active fault gives the same calls another error, DNS answer or replacement. In an experiment, the run is INCONCLUSIVE. Faults whose selections only overlap
      are accepted: the older `io-fault` then decides, and the newer `dns-fault` or `http-fault`.
    remedy: End the first fault before the second begins, or let them select different calls.

import { kubernetesRelease, labRanges } from "@lenj/base";
import type { Command } from "commander";
import {
  integerIn,
  oneOf,
  parseBytes,
  parseCPUs,
  parseGroups,
  parseHostPorts,
  parseIPFamilies,
  parseMounts,
  parseNodeCount,
  parseNodeMemory,
  parsePort,
  parsePublished,
  parseRate,
  parseRegistries,
  parseReplicas,
  parseSeconds,
  parseSubnet,
  parseTimeMs,
} from "../arguments.js";
import { parseComponentArg, parseComponentBinary } from "../lab-file/components.js";
import type { UpFlags } from "../up-options.js";
import { parseKubernetesVersion, versionRange } from "../version-options.js";
import type { ProgramContext } from "./context.js";

export function addUp(program: Command, context: ProgramContext): void {
  program
    .command("up")
    .summary("start the lab and wait until it is ready")
    .description(
      "Start the lab, creating it if necessary, and wait until it is ready. Options are remembered for later starts. " +
        "`lenj doctor` shows what this host lacks.\n\n" +
        "The lab is ready when a pod could run and reach a Service by name. Otherwise the command exits with 1 and quotes the last error " +
        "of the process at fault. The lab keeps trying until `lenj down`.",
    )
    .option(
      "--config <file>",
      "YAML file whose keys are these flag names, such as `nodes: 2`, or a kind or k3d configuration; flags override the file",
    )
    .option(
      "--backend <name>",
      "namespaces (Linux; real containers), process (any host; fake nodes) or compose (Docker; real containers); fixed at creation " +
        "(default: namespaces, or compose if only that works)",
      oneOf("namespaces", "process", "compose"),
    )
    .option(
      "--timeout <duration>",
      "give up if the lab is not ready after this time, such as 10m; not remembered (default: after 2m, plus 2s for each process, without progress)",
      parseSeconds,
    )
    .option(
      "--kubernetes-version <version>",
      `Kubernetes release whose API the cluster emulates: ${versionRange}; a later start can take the next one (default: ${kubernetesRelease})`,
      parseKubernetesVersion,
    )
    .option("--system-pods", "show the components as pods in kube-system, with a coredns Deployment and ConfigMap, as kubeadm does")
    .option("--no-system-pods", "leave kube-system without pods (default)")
    .optionsGroup("Size:")
    .option("--nodes <number>", "number of real nodes, up to 250 (default: 3)", parseNodeCount)
    .option(
      "--fake-nodes <number>",
      "number of fake nodes, up to 1000; their pods become Ready but run nothing (default: 0)",
      integerIn(0, 1_000),
    )
    .option(
      "--node-group <group>",
      "autoscaled node group, such as small,max=5,cpu=2,memory=4Gi; further settings: min=1, idle=10s, label:disk=ssd, " +
        "taint:gpu=yes:NoSchedule, kind=real (needs cgroups; otherwise the nodes are fake). Repeatable; `none` removes all groups",
      parseGroups,
    )
    .option(
      "--store-replicas <number>",
      "number of store replicas: 1, 3 or 5; fixed at creation (default: 3, or 1 with --compact)",
      parseReplicas,
    )
    .option("--apiservers <number>", "number of api-servers, up to 5; several run behind a load balancer (default: 1)", integerIn(1, 5))
    .option("--dns-replicas <number>", "number of cluster DNS servers, up to 3 (default: 1)", integerIn(1, 3))
    .option(
      "--compact",
      "use about half the memory by combining components into fewer processes; killing or pausing one affects its whole process",
    )
    .option("--no-compact", "run each component in its own process (default)")
    .option("--chaos-mesh", "inject the faults of Chaos Mesh resources, such as PodChaos; stays on for the life of the lab")
    .optionsGroup("Nodes:")
    .option("--container-runtime <name>", "container runtime: embedded or containerd (default: embedded)", oneOf("embedded", "containerd"))
    .option("--node-cpus <quantity>", "CPU limit of each node, such as 2 or 500m; needs cgroups (default: the host's CPUs)", parseCPUs)
    .option(
      "--node-memory <quantity>",
      "memory limit of each node, such as 2Gi; needs cgroups (default: the host's memory)",
      parseNodeMemory,
    )
    .option(
      "--node-disk <quantity>",
      "size of each kubelet's file system, which holds emptyDir volumes, such as 1Gi; needs root, fixed at creation (default: the host's disk)",
      parseBytes,
    )
    .option(
      "--eviction-after <duration>",
      "how long new pods stay bound to a NotReady or unreachable node, such as 10s (default: 5m)",
      parseSeconds,
    )
    .option(
      "--isolate-nodes",
      "hide the host's directories from nodes and hostPath volumes, except those given with --mount (default for a new lab)",
    )
    .option("--no-isolate-nodes", "share the host's directories, such as /home and /tmp, with nodes and hostPath volumes")
    .option("--volatile-volumes", "make PVCs and emptyDir volumes lose unsynced writes in a power-off; needs /dev/fuse")
    .option("--no-volatile-volumes", "do that only for experiments, and for StorageClasses that ask for it (default)")
    .option("--mount <mapping>", "mount a host path on every node, as HOST[:NODE][:ro]. Repeatable; `none` removes all mounts", parseMounts)
    .option("--pull-through", "pull the images that nodes request from their registries, through the host (default)")
    .option("--no-pull-through", "use only images added with `lenj image pull` or `lenj image load` (default if $LENJ_PULL_THROUGH is off)")
    .option(
      "--registry-login <host>",
      "let pods pull from this registry with the host's `docker login`, such as ghcr.io. Repeatable; `none` removes all",
      parseRegistries,
    )
    .optionsGroup("Network:")
    .option("--port <port>", "port of the api-server on 127.0.0.1 (default: 6443, or a free port if that is in use)", parsePort)
    .option(
      "--registry-port <port>",
      "port of the image registry on 127.0.0.1 (default: 9500, or a free port if that is in use)",
      parsePort,
    )
    .option("--ingress-port <port>", "HTTP port of Ingresses and Gateways on 127.0.0.1 (default: 9080, or a free port)", parsePort)
    .option("--ingress-tls-port <port>", "HTTPS port of Ingresses and Gateways on 127.0.0.1 (default: 9443, or a free port)", parsePort)
    .option(
      "--publish <mapping>",
      "publish a Service on 127.0.0.1 as PORT:NODEPORT or PORT:[NAMESPACE/]SERVICE[:PORT], such as 8080:shop/web:80. Repeatable; `none` removes all",
      parsePublished,
    )
    .option(
      "--ip-families <families>",
      "IP families of nodes, pods and Services: ipv4 or ipv4,ipv6; fixed at creation (default: ipv4)",
      parseIPFamilies,
    )
    .option(
      "--pod-subnet <cidr>",
      `address range of pods, with a /24 for each node; an IPv6 range may follow after a comma; fixed at creation (default: ${labRanges.pods})`,
      parseSubnet,
    )
    .option(
      "--service-subnet <cidr>",
      `address range of Services; an IPv6 range may follow after a comma; fixed at creation (default: ${labRanges.services})`,
      parseSubnet,
    )
    .option("--pod-network", "give pods addresses, routes and NetworkPolicies (default)")
    .option(
      "--no-pod-network",
      "leave that to a CNI plugin that you install; nodes are NotReady until then; turns on --system-pods; fixed at creation",
    )
    .option("--service-proxy", "run a proxy for Services on each node (default)")
    .option("--no-service-proxy", "leave Services to a proxy that you install; fixed at creation")
    .option(
      "--egress",
      "let pods and nodes reach the host's networks, with the host's DNS servers; needs slirp4netns or root (default for a new lab)",
    )
    .option("--no-egress", "keep pods and nodes inside the lab; LENJ_EGRESS=off does so for one start")
    .option(
      "--allow-host-port <port>",
      "let pods reach a port of the host's loopback at host.lenj.internal, such as 5432 or 8125/udp. Repeatable; `none` removes all",
      parseHostPorts,
    )
    .optionsGroup("Components:")
    .option(
      "--upstream <directory>",
      "run the Kubernetes binaries in this directory, with containerd, and with its etcd or that on the PATH; stays on for the life of the lab",
    )
    .option(
      "--component-arg <setting>",
      "pass a flag to a component, as COMPONENT:--FLAG=VALUE, such as kubelet:--max-pods=20 or node-1/kubelet:--v=4. Repeatable",
      parseComponentArg,
    )
    .option(
      "--component-binary <setting>",
      "replace a component with its upstream binary, as COMPONENT:PATH, such as scheduler:./kube-scheduler. Repeatable",
      parseComponentBinary,
    )
    .option("--reset-components", "forget the component flags and binaries of earlier starts")
    .optionsGroup("Clock:")
    .option(
      "--clock <rate>",
      "speed up the cluster's wall clock, from x2 to x600, for CronJobs and the like; containers keep the host's time; fixed at creation",
      parseRate,
    )
    .option("--clock-start <time>", "initial time of a new lab's clock, such as 2025-03-09T04:00:00Z (default: now)", parseTimeMs)
    .action(async (flags: UpFlags, command: Command) => {
      const fromFile = flags.config === undefined ? {} : (await import("../actions/up-config.js")).readUpConfig(flags.config, command);
      const hasPaths = (flags.mount ?? flags.upstream ?? flags.componentArg ?? flags.componentBinary) !== undefined;
      const given = hasPaths ? (await import("../actions/up-config.js")).withAbsolutePaths(flags, ".") : flags;
      const { up } = await import("../actions/up.js");
      const parent = context.parentState();
      if (parent !== undefined)
        context.stderr(`Creating a lab in this directory. To start the lab in ${parent} instead, name it with --state.\n`);
      await up({ ...fromFile, ...given, state: context.stateHere() });
    });
}

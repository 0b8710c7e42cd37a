// The syntax of the commands that inspect a lab. The CLI reads files for them, and the playground reads memory.
import { type CommandSyntax, namespaceOption, type OptionSyntax } from "./syntax.js";

const tail: OptionSyntax = { usage: "--tail <lines>", help: "number of recent lines to show; -1 shows all", default: "-1" };

export const statusSyntax: CommandSyntax = {
  name: "status",
  description: "show the lab's processes, store replicas, nodes and active faults; exit with 1 unless it is ready",
  options: [
    { usage: "-o, --output <format>", help: "output format: text or json", default: "text" },
    { usage: "-w, --watch", help: "refresh every second until Ctrl-C", default: false },
  ],
};

export const eventsSyntax: CommandSyntax = {
  name: "events",
  description: "show the lab's event log: injected faults, process exits and restarts",
  options: [{ usage: "-f, --follow", help: "keep printing new events", default: false }, tail],
};

export const logsSyntax: CommandSyntax = {
  name: "logs",
  description: "show the log of one of the lab's processes",
  arguments: [{ usage: "<process>", help: "process name from `lenj status`, such as store-1 or node-1/kubelet, or `supervisor`" }],
  options: [{ usage: "-f, --follow", help: "keep printing new lines", default: false }, tail],
};

export const whySyntax: CommandSyntax = {
  name: "why",
  summary: "explain the state of an object, such as a pod that is not Ready",
  description:
    "Explain the state of an object as a chain of causes, down to the responsible process and its log line. " +
    "Nodes are filtered and scored now, with the default scheduler profile and no extenders.",
  arguments: [
    {
      usage: "<object>",
      help: "KIND/NAME, such as pod/web-0, of a pod, workload, pvc, service, ingress, httproute, grpcroute, gateway, hpa, node or namespace; a cronjob, rc, pdb, quota, serviceaccount, configmap or pv shows only its warnings and failing reconciles",
    },
    { usage: "[name]", help: "the name, if the first argument is only the kind" },
  ],
  options: [namespaceOption("the object")],
};

export const placeSyntax: CommandSyntax = {
  name: "place",
  summary: "show where the scheduler would place pods, from files alone",
  description:
    "Show where the scheduler would place pending pods, and those that Deployments, StatefulSets, Jobs and DaemonSets still lack. Needs no running cluster.\n\n" +
    "Pods are scheduled one at a time, highest priority first, up to 20,000. Pods that a NoExecute taint or preemption evicts are scheduled again if a controller would recreate them. " +
    "A changed pod template is not rolled out. Admission applies only priorities and the default StorageClass, so LimitRanges, RuntimeClasses, quotas and webhooks have no effect. " +
    "A new PVC with immediate binding does not restrict the choice of nodes. CronJobs, unknown kinds and unknown fields are ignored with a warning.",
  arguments: [{ usage: "<files...>", help: "output of `kubectl get nodes,pods -A -o yaml`, and your manifests; - reads standard input" }],
  options: [namespaceOption("objects that name none")],
};

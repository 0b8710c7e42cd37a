import type { LabelSelector, Labels } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { groupKind } from "../api/resource-types.js";
import { fetchTargets } from "../api/targets.js";
import { podSpecOf, type Workload } from "../api/workloads.js";
import { createGenerated } from "../api/write.js";
import { type CommandLine, parsePairs } from "../cli/flags.js";
import { fileFlags, type Subcommand, writeFlags } from "../cli/subcommand.js";
import { intOrString } from "./generator.js";

const exposableKinds = ["Pod", "Service", "ReplicationController", "Deployment.apps", "ReplicaSet.apps"];

export const expose: Subcommand = {
  name: "expose",
  usage: "TYPE NAME | TYPE/NAME",
  summary: "Create a Service for a Deployment or a pod",
  flags: {
    "--port=N": "port of the Service (default: the container ports)",
    "--target-port=PORT": "number or name of the container's port (default: --port)",
    "--protocol=PROTOCOL": "TCP (default), UDP or SCTP",
    "--name=NAME": "name of the Service (default: the object's name)",
    "--type=TYPE": "ClusterIP (default), NodePort or LoadBalancer",
    "--cluster-ip=IP": "fixed address, or None for a headless Service",
    "--external-ip=IP": "additional address",
    "--session-affinity=AFFINITY": "None (default) or ClientIP",
    "--selector=KEY=VALUE,...": "pod labels (default: the object's selector)",
    "-l, --labels=KEY=VALUE,...": "labels of the Service (default: the object's labels)",
    ...fileFlags,
    ...writeFlags,
  },
  async run(call) {
    const { flags } = call;
    const selector = flags.take("selector");
    await call.each(await fetchTargets<Workload>(call), async ({ type, name, namespace, object }) => {
      if (!exposableKinds.includes(groupKind(type))) throw new Error(`cannot expose a ${groupKind(type)}`);
      const labels = flags.has("labels") ? parsePairs(flags.list("labels"), "label") : object.metadata?.labels;
      const metadata = { name: flags.text("name") ?? name, labels, ...(namespace !== call.namespace && { namespace }) };
      const spec = {
        selector: selector.length > 0 ? parsePairs(selector, "selector") : podLabelsOf(object),
        ports: servicePorts(object, flags),
        type: flags.text("type"),
        clusterIP: flags.text("cluster-ip"),
        externalIPs: flags.list("external-ip"),
        sessionAffinity: flags.text("session-affinity"),
      };
      call.report(await createGenerated(call, { apiVersion: "v1", kind: "Service", metadata, spec }), "exposed");
    });
  },
};

function podLabelsOf({ apiVersion, kind, metadata, spec }: Workload): Labels {
  const selector = (
    apiVersion === "v1" ? { matchLabels: kind === "Pod" ? metadata?.labels : spec?.selector } : spec?.selector
  ) as LabelSelector;
  if (selector.matchLabels !== undefined && selector.matchExpressions === undefined) return selector.matchLabels;
  const problem = kind === "Pod" ? "the pod has no labels and cannot be exposed" : `the selector of the ${kind} is not a set of labels`;
  throw new Error(`couldn't retrieve selectors via --selector flag or introspection: ${problem}`);
}

function servicePorts(object: Workload, flags: CommandLine): corev1.ServicePort[] {
  const declared: corev1.ServicePort[] =
    object.kind === "Service"
      ? ((object as corev1.Service).spec?.ports ?? [])
      : podSpecOf(object).containers.flatMap(({ ports = [] }) =>
          ports.map(({ containerPort, protocol }) => ({ port: containerPort, protocol })),
        );
  const given = flags.integer("port");
  const chosen = given === undefined ? declared : [declared.find(({ port }) => port === given) ?? { port: given }];
  if (chosen.length === 0 && flags.text("cluster-ip") !== "None") throw new Error("couldn't find port via --port flag or introspection");
  return chosen.map(({ port, protocol }, index) => ({
    name: chosen.length > 1 ? `port-${index + 1}` : undefined,
    port,
    protocol: flags.choice("protocol", ["TCP", "UDP", "SCTP"]) ?? protocol ?? "TCP",
    targetPort: intOrString(flags.text("target-port")) ?? port,
  }));
}

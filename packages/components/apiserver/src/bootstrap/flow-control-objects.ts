// FlowSchemas and priority levels of every cluster. Source: k8s.io/apiserver pkg/apis/flowcontrol/bootstrap/default.go.
import { semanticEqual } from "@lenj/apimachinery";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import type { KubeObject, PostStartHook } from "../auth/ports.js";
import { ensure } from "./system-objects.js";

const group = "flowcontrol.apiserver.k8s.io";
const apiVersion = `${group}/v1`;
const autoupdate = "apf.kubernetes.io/autoupdate-spec";
const annotations = { [autoupdate]: "true" };

const limited = (
  nominalConcurrencyShares: number,
  lendablePercent: number,
  queues: number,
  handSize: number,
): flowcontrolv1.PriorityLevelConfigurationSpec => ({
  type: "Limited",
  limited: {
    nominalConcurrencyShares,
    lendablePercent,
    limitResponse: queues === 0 ? { type: "Reject" } : { type: "Queue", queuing: { queues, handSize, queueLengthLimit: 50 } },
  },
});

const levels: Readonly<Record<string, flowcontrolv1.PriorityLevelConfigurationSpec>> = {
  exempt: { type: "Exempt", exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } },
  "catch-all": limited(5, 0, 0, 0),
  system: limited(30, 33, 64, 6),
  "node-high": limited(40, 25, 64, 6),
  "leader-election": limited(10, 0, 16, 4),
  "workload-high": limited(40, 50, 128, 6),
  "workload-low": limited(100, 90, 128, 6),
  "global-default": limited(20, 50, 128, 6),
};

const users = (...names: string[]): flowcontrolv1.Subject[] => names.map((name) => ({ kind: "User", user: { name } }));
const groups = (...names: string[]): flowcontrolv1.Subject[] => names.map((name) => ({ kind: "Group", group: { name } }));
const systemAccounts: flowcontrolv1.Subject[] = [{ kind: "ServiceAccount", serviceAccount: { name: "*", namespace: "kube-system" } }];
const everybody = groups("system:unauthenticated", "system:authenticated");

const resources = (verbs: string[], apiGroups: string[], names: string[], clusterScope: boolean): flowcontrolv1.ResourcePolicyRule => ({
  verbs,
  apiGroups,
  resources: names,
  namespaces: ["*"],
  ...(clusterScope && { clusterScope }),
});
const everything = {
  resourceRules: [resources(["*"], ["*"], ["*"], true)],
  nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
};
const leases = (verbs: string[]): flowcontrolv1.ResourcePolicyRule => resources(verbs, ["coordination.k8s.io"], ["leases"], false);

type Rule = flowcontrolv1.PolicyRulesWithSubjects;
const schemas: readonly (readonly [
  name: string,
  level: string,
  precedence: number,
  distinguisher: "" | "ByUser" | "ByNamespace",
  rule: Rule,
])[] = [
  ["exempt", "exempt", 1, "", { subjects: groups("system:masters"), ...everything }],
  [
    "probes",
    "exempt",
    2,
    "",
    { subjects: everybody, nonResourceRules: [{ verbs: ["get"], nonResourceURLs: ["/healthz", "/readyz", "/livez"] }] },
  ],
  [
    ...(["system-leader-election", "leader-election", 100, "ByUser"] as const),
    {
      subjects: [...users("system:kube-controller-manager", "system:kube-scheduler"), ...systemAccounts],
      resourceRules: [leases(["get", "create", "update"])],
    },
  ],
  [
    ...(["system-node-high", "node-high", 400, "ByUser"] as const),
    { subjects: groups("system:nodes"), resourceRules: [resources(["*"], [""], ["nodes", "nodes/status"], true), leases(["*"])] },
  ],
  ["system-nodes", "system", 500, "ByUser", { subjects: groups("system:nodes"), ...everything }],
  ["kube-controller-manager", "workload-high", 800, "ByNamespace", { subjects: users("system:kube-controller-manager"), ...everything }],
  ["kube-scheduler", "workload-high", 800, "ByNamespace", { subjects: users("system:kube-scheduler"), ...everything }],
  ["kube-system-service-accounts", "workload-high", 900, "ByNamespace", { subjects: systemAccounts, ...everything }],
  ["service-accounts", "workload-low", 9000, "ByUser", { subjects: groups("system:serviceaccounts"), ...everything }],
  ["global-default", "global-default", 9900, "ByUser", { subjects: everybody, ...everything }],
  ["catch-all", "catch-all", 10_000, "ByUser", { subjects: everybody, ...everything }],
];

export const flowControlHook: PostStartHook = {
  name: "priority-and-fairness-config-producer",
  repeatMs: 60_000,
  run: async ({ reader, writer, signal }) => {
    /** A changed spec is put back, unless the annotation is "false". */
    const maintain = async (resource: string, object: KubeObject & { readonly spec: object }): Promise<void> => {
      const found = reader.get<typeof object>({ group, resource }, undefined, object.metadata?.name ?? "");
      if (found === undefined) await ensure(reader, writer, { group, resource }, object, signal);
      else if (found.metadata?.annotations?.[autoupdate] === "true" && !semanticEqual(found.spec, object.spec))
        await writer.update({ group, resource }, undefined, { ...found, spec: object.spec }, signal);
    };
    await Promise.all(
      Object.entries(levels).map(async ([name, spec]) => {
        await maintain("prioritylevelconfigurations", {
          apiVersion,
          kind: "PriorityLevelConfiguration",
          metadata: { name, annotations },
          spec,
        });
      }),
    );
    await Promise.all(
      schemas.map(async ([name, level, matchingPrecedence, distinguisher, rule]) => {
        const spec: flowcontrolv1.FlowSchemaSpec = {
          priorityLevelConfiguration: { name: level },
          matchingPrecedence,
          ...(distinguisher !== "" && { distinguisherMethod: { type: distinguisher } }),
          rules: [rule],
        };
        await maintain("flowschemas", { apiVersion, kind: "FlowSchema", metadata: { name, annotations }, spec });
      }),
    );
  },
};

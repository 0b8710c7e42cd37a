import { always } from "../../core/cluster-events.js";
import type { Plugin } from "../../core/framework.js";

/** Keeps pods off nodes that do not declare a feature which they use. Only restarting all containers needs one. */
export const nodeDeclaredFeatures: Plugin = {
  name: "NodeDeclaredFeatures",
  weight: 0,
  wakesOn: { NodeAdd: always, NodeFeatures: always },
  preFilter: ({ pod: { spec } }) =>
    [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ restartPolicyRules }) =>
      restartPolicyRules?.some(({ action }) => action === "RestartAllContainers"),
    )
      ? undefined
      : "skip",
  filter: (_pod, { node }) =>
    node.status?.declaredFeatures?.includes("RestartAllContainersOnContainerExits")
      ? undefined
      : { isResolvable: false, reasons: ["node(s) didn't match Pod's required features"] },
};

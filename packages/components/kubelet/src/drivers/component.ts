// The kubelet as a component: its flags and how it starts.
import type { ComponentDefinition } from "@lenj/component-base";
import { kubeletFlags, validateOptions } from "../options.js";

export const component: ComponentDefinition<typeof kubeletFlags> = {
  name: "lenj-kubelet",
  description: "Runs the pods bound to this node through the Container Runtime Interface and reports on them and on the node.",
  flags: kubeletFlags,
  emulates: true,
  validate: validateOptions,
  start: async (options, context) => {
    const { startProcess } = await import("../process.js");
    return startProcess(options, context);
  },
};

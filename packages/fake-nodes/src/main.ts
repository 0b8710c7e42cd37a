#!/usr/bin/env node
// lenj-pretend-nodes: many nodes of a cluster in one process, whose pods only pretend to run.
import { runComponent } from "@lenj/component-base";
import { pretendFlags, validatePretendOptions } from "./options.js";

await runComponent({
  name: "lenj-pretend-nodes",
  description: "Joins nodes to a cluster that run the pods bound to them without running anything.",
  flags: pretendFlags,
  validate: validatePretendOptions,
  start: async (options, context) => {
    const { startPretendNodes } = await import("./drivers/process.js");
    return startPretendNodes(options, context);
  },
});

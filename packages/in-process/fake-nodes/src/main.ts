// lenj-fake-nodes: many fake nodes in one process.
import { runComponent } from "@lenj/component-base";
import { fakeNodesFlags, validateOptions } from "./options.js";

void runComponent({
  name: "lenj-fake-nodes",
  description: "Registers fake nodes with a cluster. They report the status of their pods without running any container.",
  flags: fakeNodesFlags,
  emulates: true,
  validate: validateOptions,
  start: async (options, context) => {
    const { startFakeNodes } = await import("./drivers/process.js");
    return startFakeNodes(options, context);
  },
});

// Several components in one process, for compact labs. Its argument is their list as JSON; each keeps its own flags, identity and log.
import { appendFileSync } from "node:fs";
import { type ComponentDefinition, type FlagSpecs, type PreparedComponent, prepareComponent, runTogether } from "@lenj/component-base";
import type { ColocatedComponent, ColocatedKind } from "../topology/compact.js";

type Prepare = (lodger: ColocatedComponent) => Promise<PreparedComponent | undefined>;

function from<F extends FlagSpecs>(load: () => Promise<{ readonly component: ComponentDefinition<F> }>): Prepare {
  return async ({ args, logFile }) =>
    prepareComponent({
      ...(await load()).component,
      commandLine: args,
      logging: () => ({ outputs: [logFile] }),
      reportProblems: (text) => appendFileSync(logFile, text),
    });
}

const preparers: Readonly<Record<ColocatedKind, Prepare>> = {
  "controller-manager": from(() => import("@lenj/controller-manager/component")),
  scheduler: from(() => import("@lenj/scheduler/component")),
  dns: from(() => import("@lenj/dns/component")),
  runtime: from(() => import("@lenj/runtime/component")),
  kubelet: from(() => import("@lenj/kubelet/component")),
  proxy: from(() => import("@lenj/proxy/component")),
};

const lodgers = JSON.parse(process.argv[2] ?? "[]") as readonly ColocatedComponent[];
void Promise.all(lodgers.map((lodger) => preparers[lodger.kind](lodger))).then(runTogether);

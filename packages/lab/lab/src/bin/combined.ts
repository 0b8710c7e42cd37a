// Several components in one process, for compact labs. Its argument is their list as JSON; each keeps its own flags, identity and log.
import { appendFileSync } from "node:fs";
import { type ComponentDefinition, type FlagSpecs, type PreparedComponent, prepareComponent, runTogether } from "@lenj/component-base";
import type { ColocatedComponent, ColocatedKind, ColocatedReport, ColocatedRequest } from "../topology/compact.js";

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

/** The latest for each component, which may still be loading. */
const requests = new Map<string, boolean>();
process.on("message", ({ logFile, isWanted }: ColocatedRequest) => requests.set(logFile, isWanted));
// The channel must not keep a process alive whose flags are invalid.
process.channel?.unref();

/** Lets the supervisor stop and start one component while the others continue. */
function onRequest(run: PreparedComponent, { logFile, isStopped = false }: ColocatedComponent): PreparedComponent {
  const report = (message: ColocatedReport): void => void process.send?.(message, () => {});
  let [isWanted, alone, onWanted] = [!isStopped, new AbortController(), (): void => {}];
  const onMessage = (): void => {
    isWanted = requests.get(logFile) ?? isWanted;
    if (isWanted) onWanted();
    else alone.abort();
  };
  process.on("message", onMessage);
  onMessage();
  return async (othersEnded) => {
    for (let isFirst = true; ; isFirst = false) {
      while (!isWanted)
        if (await Promise.race([new Promise<void>((resolve) => (onWanted = resolve)), othersEnded.then(() => true)])) return 0;
      alone = new AbortController();
      if (isStopped || !isFirst) report({ logFile });
      const exitCode = await run(othersEnded, alone.signal);
      // One that failed to stop may have left something behind, so the whole process exits.
      if (!alone.signal.aborted || exitCode !== 0) return exitCode;
      report({ logFile, exitCode });
    }
  };
}

async function prepare(lodger: ColocatedComponent): Promise<PreparedComponent | undefined> {
  const run = await preparers[lodger.kind](lodger);
  return run === undefined || process.send === undefined ? run : onRequest(run, lodger);
}

const lodgers = JSON.parse(process.argv[2] ?? "[]") as readonly ColocatedComponent[];
void Promise.all(lodgers.map(prepare)).then(runTogether);

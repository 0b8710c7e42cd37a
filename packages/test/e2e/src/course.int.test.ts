// Every lesson and incident in the playground's session. LENJ_COURSE_SEED selects other values and another trace.
import { listUnitFiles } from "@lenj/course/catalog";
import { parseUnit } from "@lenj/course/file/parse-unit";
import { testUnit } from "@lenj/course/test-unit";
import { readContent } from "@lenj/playground/drivers/content";
import { type Session, startSession } from "@lenj/playground/session/session";
import { seed, terminalOf, virtualMsMax } from "./course-session.js";

const content = readContent();

async function describeCluster(session: Session): Promise<string> {
  const { output } = await session.run(`
    kubectl get namespaces,crds,clusterroles,clusterrolebindings,storageclasses,priorityclasses -o name
    kubectl get nodes -o custom-columns=LABELS:.metadata.labels,CORDONED:.spec.unschedulable
    lenj faults`);
  return output;
}

it.each(listUnitFiles(content.course).filter((file) => !parseUnit(file, seed).isLabOnly))(
  "$path",
  async (file) => {
    const session = await startSession({ seed, content });
    const stop = new AbortController();
    let lastStep = "none";
    try {
      const before = await describeCluster(session);
      const walk = testUnit(session.learnHost, file, {
        seed,
        signal: stop.signal,
        settleMs: file.path.startsWith("incidents/") ? 20_000 : 5_000,
        terminal: terminalOf(session, stop.signal),
        report: (line) => (lastStep = line),
      });
      await session.lab.finish(walk, virtualMsMax).catch((error: Error) => {
        throw new Error(`${error.message}\nLast step: ${lastStep}`);
      });
      expect(await describeCluster(session)).toBe(before);
    } finally {
      stop.abort();
      await session.close();
    }
  },
  300_000,
);

// `lenj place`: where the scheduler would put pods, on a snapshot of any cluster.
import { SeededRandom } from "@lenj/base";
import { resources } from "@lenj/client";
import { formatCause } from "@lenj/explain/cause";
import { placeAll } from "@lenj/explain/place";
import { withPodsToCome } from "@lenj/explain/pods-to-come";
import { readSnapshot } from "@lenj/explain/snapshot";
import type { Output } from "./context.js";

export function showPlacement(output: Output, files: readonly string[], read: (file: string) => string, namespace = "default"): void {
  const ignored = new Set<string>();
  const texts = files.map((name) => ({ name, text: read(name) }));
  const snapshot = readSnapshot(texts, (what) => ignored.add(what), namespace);
  for (const what of ignored) output.stderr(`Warning: ignored ${what}\n`);
  if (snapshot.objects.size === 0)
    throw new Error(`Cannot place anything: there is no Kubernetes object of a known kind in ${files.join(", ")}`);
  const view = withPodsToCome(snapshot);
  const causes = placeAll(view, new SeededRandom(1));
  const pods = view.list(resources.pods).length;
  const nothing =
    pods === 0 ? "The files contain no pods and no workloads that need pods" : `All pods are already scheduled (${pods} checked)`;
  output.stdout(causes.length === 0 ? `${nothing}\n` : causes.map((cause) => formatCause(cause, () => undefined)).join(""));
}

// `lenj why pod/web-0`: one chain of causes, down to the process and the line of its log.
import { formatCause } from "@lenj/explain/cause";
import { explainLive, type LiveCluster } from "@lenj/explain/live";
import { findLine } from "@lenj/explain/log-line";

export interface WhySources extends LiveCluster {
  /** Empty for a process without a log. */
  readonly readLog: (process: string) => string;
}

export async function formatWhy(sources: WhySources, about: string, namespace: string, signal: AbortSignal): Promise<string> {
  const { cause, outputs } = await explainLive(sources, about, namespace, signal);
  return formatCause(cause, (decider) => findLine(sources.readLog(decider.process), decider), outputs);
}

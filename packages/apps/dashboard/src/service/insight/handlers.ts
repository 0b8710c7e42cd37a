import { allowListeners } from "@lenj/base/listeners";
import { resources } from "@lenj/client";
import type { SubmittedRuns } from "@lenj/experiments/submitted/runs";
import { readClusterView } from "@lenj/explain/live";
import { verdictsNow } from "@lenj/explain/scheduler-view";
import type { corev1 } from "@lenj/proto/k8s";
import { placementOf } from "../../model/insight/placement.js";
import { type Handler, handle } from "../../protocol/dispatcher.js";
import * as calls from "../../protocol/insight.js";
import type { ClusterAccess, ReadAccess } from "../access.js";
import { poll } from "../object-streams.js";
import { Journals } from "./journals.js";

const experimentPollMs = 500;

export function createInsightReads(access: ReadAccess): Handler<"read">[] {
  const follow = <Entry extends object>(stream: calls.JournalStream<Entry>): Handler<"read"> => {
    const journals = new Journals<Entry>(access);
    return handle(stream, (selection, context) => journals.stream(selection, context));
  };
  return [
    follow(calls.watchWrites),
    follow(calls.watchElections),
    follow(calls.watchAttempts),
    handle(calls.recomputePlacement, async ({ namespace, name }, { signal }) => {
      allowListeners(signal);
      const view = await readClusterView(access, signal);
      const pod = view.get<corev1.Pod>(resources.pods, namespace, name);
      if (pod === undefined) throw new Error(`Pod ${namespace}/${name} does not exist`);
      return placementOf(verdictsNow(pod, view));
    }),
    handle(calls.listExperiments, () => runsOf(access).examples()),
    handle(calls.readExperimentReport, () => runsOf(access).report()),
    handle(calls.watchExperiment, (_, context) =>
      poll(access.realClock, experimentPollMs, context, async () => runsOf(access).observe() ?? null),
    ),
  ];
}

export const createInsightCommands = (access: ClusterAccess): Handler<"command">[] => [
  handle(calls.startExperiment, (submission) => runsOf(access).start(submission)),
  handle(calls.stopExperiment, () => runsOf(access).stop()),
];

function runsOf({ experiments }: Pick<ClusterAccess, "experiments">): SubmittedRuns {
  if (experiments === undefined) throw new Error("This lab does not run experiments");
  return experiments;
}

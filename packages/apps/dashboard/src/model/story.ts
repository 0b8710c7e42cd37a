// The timeline: each fault with the reactions of the component that it hit. Every other event is a line of its own. Pure.
import { type EventCode, isClusterObject } from "@lenj/lab";

export interface Happening {
  readonly atMs: number;
  readonly code?: EventCode | undefined;
  /** The process or host that it is about, or "lab". */
  readonly subject: string;
  readonly text: string;
}

export interface Chapter {
  readonly begin: Happening;
  readonly kind: "fault" | "repair" | "other";
  readonly answers: readonly (Happening & { readonly afterMs: number })[];
}

const kinds: Partial<Record<EventCode, Chapter["kind"]>> = { "fault-injected": "fault", "fault-cleared": "repair", repaired: "repair" };
/** The events that can be a reaction: to a fault on which target, and for how long after it. */
const reactions: readonly {
  readonly codes: readonly (EventCode | undefined)[];
  readonly withinMs: number;
  readonly isTo: (target: string, subject: string) => boolean;
}[] = [
  {
    codes: ["process-started", "process-exited"],
    withinMs: 30_000,
    isTo: (target, subject) => subject === target || subject.startsWith(`${target}/`),
  },
  {
    codes: ["node-ready", "node-not-ready"],
    withinMs: 120_000,
    isTo: (target, node) => [node, `${node}/kubelet`, `${node}/runtime`].includes(target),
  },
  { codes: ["store-leader-elected", "store-leader-lost"], withinMs: 30_000, isTo: (target) => target.startsWith("store-") },
  { codes: ["api-up", "api-down"], withinMs: 30_000, isTo: (target) => /^(store|apiserver|balancer)/.test(target) },
];
/** What a fault does may be on record a moment before the fault. */
const earlyMsMax = 1_000;
/** Equal events that are further apart stay separate. */
const gatherMsMax = 10_000;

const kindOf = ({ code }: Happening): Chapter["kind"] => (code && kinds[code]) ?? "other";

/** Oldest first. */
export function tellStory(happenings: readonly Happening[]): Chapter[] {
  const chapters: { begin: Happening; kind: Chapter["kind"]; answers: Happening[] }[] = [];
  // That a process ended as asked is what the fault says already.
  const told = happenings.filter(({ code }) => code !== "process-stopped").sort((a, b) => a.atMs - b.atMs);
  for (const happening of told.filter((one) => kindOf(one) !== "other" || isLabItself(one)))
    chapters.push({ begin: happening, kind: kindOf(happening), answers: [] });
  const unrelated: Happening[] = [];
  for (const happening of told.filter((one) => kindOf(one) === "other" && !isLabItself(one))) {
    const cause =
      chapters.findLast(({ begin }) => isReaction(happening, begin)) ??
      chapters.findLast(({ begin, answers }) => isPartOfStart(happening, begin) && answers.at(-1)?.code !== "lab-ready");
    (cause?.answers ?? unrelated).push(happening);
  }
  for (const begin of gather(unrelated)) chapters.push({ begin, kind: "other", answers: [] });
  return chapters
    .sort((a, b) => a.begin.atMs - b.begin.atMs)
    .map(({ begin, kind, answers }) => ({
      begin,
      kind,
      answers: gather(answers).map((answer) => ({ ...answer, afterMs: Math.max(0, answer.atMs - begin.atMs) })),
    }));
}

/** The same said of one after the other is said once, when it is true of the last. */
function gather(answers: readonly Happening[]): Happening[] {
  const gathered: (Happening & { readonly subjects: readonly string[] })[] = [];
  for (const answer of answers) {
    const last = gathered.at(-1);
    if (last?.text === answer.text && answer.atMs - last.atMs < gatherMsMax)
      gathered.splice(-1, 1, { ...answer, subjects: [...last.subjects, answer.subject] });
    else gathered.push({ ...answer, subjects: [answer.subject] });
  }
  return gathered.map(({ subjects, ...last }) => ({ ...last, subject: formatSubjects(subjects) }));
}

const formatSubjects = ([first = "", ...others]: readonly string[]): string =>
  others.length > 2 ? `${first} and ${others.length} others` : [first, ...others].join(", ");

const isLabItself = ({ subject, code }: Happening): boolean => subject === "lab" && code !== "lab-ready";

function isReaction({ atMs, subject, code }: Happening, fault: Happening): boolean {
  const afterMs = atMs - fault.atMs;
  if (afterMs < (subject.startsWith(fault.subject) ? -earlyMsMax : 0)) return false;
  return reactions.some(
    (reaction) => afterMs < reaction.withinMs && reaction.codes.includes(code) && reaction.isTo(fault.subject, subject),
  );
}

const isPartOfStart = ({ atMs, subject }: Happening, begin: Happening): boolean =>
  begin.code === "lab-starting" && begin.atMs <= atMs && !isClusterObject(subject);

/** "0.4 s", "12 s", "3 min". */
export function formatDistance(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} s`;
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`;
  return `${Math.round(ms / 60_000)} min`;
}

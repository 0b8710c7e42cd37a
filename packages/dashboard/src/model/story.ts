// What happened to a lab, told as faults and what the cluster answered to each, with the distances. Pure.

export interface Happening {
  readonly atMs: number;
  /** The process or host that it is about, or "lab". */
  readonly subject: string;
  readonly text: string;
}

export interface Chapter {
  readonly begin: Happening;
  readonly kind: "fault" | "repair" | "other";
  readonly answers: readonly (Happening & { readonly afterMs: number })[];
}

// The texts of the fault descriptors, and those that earlier releases left in a lab's events.
const faults =
  /^(killed|paused|restarted|powered off|shut down|partitioned|has (a |\d)|is under stress|is throttled|cut off|is not heard|stopped in order|runs with)/;
const repairs =
  /^(resumed|started by|powered on|connected to|has no |is no longer|all \w+ healed|is a new member|goes on|has its whole link)/;
/** An answer this long after anything else is a story of its own. */
const silenceMsMax = 10 * 60_000;
/** What a fault does may be on record a moment before the fault. */
const earlyMsMax = 1_000;

export const kindOf = ({ text }: Happening): Chapter["kind"] => (faults.test(text) ? "fault" : repairs.test(text) ? "repair" : "other");

/** Oldest first. */
export function tellStory(happenings: readonly Happening[]): Chapter[] {
  const chapters: { begin: Happening; kind: Chapter["kind"]; answers: Happening[] }[] = [];
  // That a process ended as asked is what the fault says already.
  const told = happenings.filter(({ text }) => !/^ended .*as asked/.test(text)).sort((a, b) => a.atMs - b.atMs);
  for (const happening of told.filter((one) => kindOf(one) !== "other" || isLabItself(one)))
    chapters.push({ begin: happening, kind: kindOf(happening), answers: [] });
  for (const happening of told.filter((one) => kindOf(one) === "other" && !isLabItself(one))) {
    const before = chapters.filter(
      ({ begin }) =>
        begin.atMs <= happening.atMs + (hostOf(begin) === hostOf(happening) ? earlyMsMax : 0) && happening.atMs - begin.atMs < silenceMsMax,
    );
    const cause = before.findLast(({ begin }) => hostOf(begin) === hostOf(happening) || begin.subject === "lab") ?? before.at(-1);
    // The newest fault explains best what happens elsewhere.
    const chapter = isAboutItself(happening) ? cause : before.at(-1);
    if (chapter === undefined) chapters.push({ begin: happening, kind: "other", answers: [] });
    else chapter.answers.push(happening);
  }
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
    if (last?.text === answer.text) gathered.splice(-1, 1, { ...answer, subjects: [...last.subjects, answer.subject] });
    else gathered.push({ ...answer, subjects: [answer.subject] });
  }
  return gathered.map(({ atMs, text, subjects }) => ({ atMs, text, subject: formatSubjects(subjects) }));
}

const formatSubjects = ([first = "", ...others]: readonly string[]): string =>
  others.length > 2 ? `${first} and ${others.length} others` : [first, ...others].join(", ");

const isLabItself = ({ subject, text }: Happening): boolean => subject === "lab" && text !== "is ready";

/** Whether it follows from what was done to the same host, and not from a fault elsewhere. */
const isAboutItself = ({ text }: Happening): boolean => /^(started|ended|is Ready|is not Ready)/.test(text);

const hostOf = ({ subject }: Happening): string => subject.split("/")[0] ?? "";

/** "0.4 s", "12 s", "3 min". */
export function formatDistance(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} s`;
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`;
  return `${Math.round(ms / 60_000)} min`;
}

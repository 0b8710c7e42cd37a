// What was still wrong when the time for recovery ended, and how to say it. Pure.

export type Problem = Readonly<
  /** The lab, a workload or the load has not recovered. */
  | { code: "unhealthy"; text: string }
  | { code: "workload-gone"; name: string }
  | { code: "probe-fails"; name: string; error: string }
  /** Some calls of a load or probe succeed, and others keep failing. */
  | { code: "intermittent"; name: string; failed: number; calls: number }
  /** The others prove neither a recovery nor the lack of one. */
  | { code: "client-silent" | "only-conflicts" | "probe-unreachable" | "workload-cleaned-up"; name: string }
  | { code: "unhealthy-before" | "owner-changed"; text: string }
>;

export const unhealthy = (text: string): Problem => ({ code: "unhealthy", text });

export const isUndecided = ({ code }: Problem): boolean => !["unhealthy", "workload-gone", "probe-fails", "intermittent"].includes(code);

export function describeProblem(problem: Problem): string {
  switch (problem.code) {
    case "unhealthy":
      return problem.text;
    case "workload-gone":
      return `${problem.name} is gone`;
    case "probe-fails":
      return `probe ${problem.name} fails: ${problem.error}`;
    case "intermittent":
      return `${problem.failed} of ${problem.calls} ${problem.name} have failed since the end`;
    case "client-silent":
      return `client ${problem.name} has tried no operation since the end`;
    case "only-conflicts":
      return `every ${problem.name} has ended in a conflict since the end`;
    case "probe-unreachable":
      return `probe ${problem.name} could not run after the end`;
    case "workload-cleaned-up":
      return `${problem.name} is gone, and an overlapping run has deleted one of that name`;
    case "unhealthy-before":
      return `${problem.text}, but was not healthy before the run either`;
    case "owner-changed":
      return `${problem.text}, but the spec of its custom resource has changed, and no \`cel\` probe checks that`;
  }
}

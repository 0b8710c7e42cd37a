// Works through a unit as a student would, and verifies that its checks tell right from wrong.
import { allPassed, type CheckResult, formatResults, observe, runScripts } from "./checks.js";
import { UnitError } from "./file/blocks.js";
import type { LearnHost } from "./host.js";
import { resetUnit, startUnit } from "./lifecycle.js";
import { patienceMs, type Runner, type Terminal } from "./runner.js";
import type { Block, Check, Details, Task, UnitFile } from "./unit.js";

/** Time for controllers to observe that a workload was scaled or deleted. */
const removalSettleMs = 1000;

export interface TestOptions {
  readonly seed: number;
  readonly signal: AbortSignal;
  /** How long a check must keep failing before a solution, and after a wrong repair. */
  readonly settleMs: number;
  /** The student's shell. Default: the restricted shell of setups, which skips the blocks marked "host". */
  readonly terminal?: Terminal;
  readonly report?: (line: string, code: CheckResult["code"]) => void;
}

/** Throws Error at the first failure, and then leaves the unit started for inspection. */
export async function testUnit(host: LearnHost, file: UnitFile, options: TestOptions): Promise<void> {
  const start = async (): Promise<Walk> => new Walk(await startUnit(host, file, options.seed, options.signal), options);
  const solved = await (await start()).solveAll();
  for (const task of solved)
    for (const answer of [...task.alternatives, ...task.wrongRepairs]) await (await start()).tryAnswer(task, answer);
  await resetUnit(host, options.signal);
}

/** Tests one alternative solution or wrong repair, in the unit that `runner` has just started. */
export const testAnswer = (runner: Runner, task: Task, answer: Details, options: TestOptions): Promise<void> =>
  new Walk(runner, options).tryAnswer(task, answer);

class Walk {
  readonly #terminal: Terminal;

  constructor(
    private readonly runner: Runner,
    private readonly options: TestOptions,
  ) {
    this.#terminal = options.terminal ?? runner.createTerminal();
  }

  /** Returns the tasks that were not skipped. */
  async solveAll(): Promise<Task[]> {
    const { unit } = this.runner;
    const tasks = unit.tasks.filter((task) => this.#canRun(task));
    for (const task of tasks) await this.#expectFailure(task, task.checks, 0, "right after the start");
    await this.#follow(unit.blocks);
    for (const task of tasks.slice(0, -1)) await this.#expectPass(task, "at the end of the lesson");
    if (unit.kind === "incident") for (const task of tasks) await this.#removeWorkloads(task);
    return tasks;
  }

  async tryAnswer(task: Task, answer: Details): Promise<void> {
    const { blocks } = this.runner.unit;
    const position = blocks.findIndex((block) => block.type === "task" && block.number === task.number);
    await this.#follow([...blocks.slice(0, position), ...answer.blocks], 0);
    if (answer.summary === "Wrong repair") await this.#expectFailure(answer, task.checks, this.options.settleMs, "after the wrong repair");
    else await this.#expectPass({ ...task, line: answer.line }, "after the alternative solution");
  }

  #canRun(block: Block): boolean {
    if (block.isLabOnly && !this.runner.host.hasContainers) return false;
    if (block.type === "task") return block.solution.every((step) => this.#canRun(step));
    return block.type !== "script" || !block.flags.includes("host") || this.options.terminal !== undefined;
  }

  async #follow(blocks: readonly Block[], settleMs: number = this.options.settleMs): Promise<void> {
    for (const block of blocks.filter(({ type }) => type !== "prose")) {
      if (!this.#canRun(block)) this.#report("SKIP", block, "needs real containers or the host's shell");
      else if (block.type === "task") {
        await this.#expectFailure(block, block.checks, settleMs, "before the solution");
        await this.#follow(block.solution);
        await this.#expectPass(block, "after the solution");
      } else {
        await this.runner.execute([block], this.#terminal);
        if (block.type === "script") this.#report("PASS", block, block.text.replace(/\n.*/s, ""));
      }
    }
  }

  /** Starts from the repaired state, in which nothing else makes the check fail. */
  async #removeWorkloads(task: Task): Promise<void> {
    for (const check of task.checks.filter((one) => one.type === "workload")) {
      if (/^(deployment|statefulset|replicaset)\//.test(check.object)) {
        await this.runner.kubectl(["scale", check.object, "--replicas=0"]);
        await this.#expectFailure(task, [check], removalSettleMs, `after ${check.object} is scaled down`);
      }
      await this.runner.kubectl(["delete", check.object, "--wait=false"]);
      await this.#expectFailure(task, [check], removalSettleMs, `after ${check.object} is deleted`);
    }
  }

  /** As for a student, a `run` check gets one attempt. */
  async #check(checks: readonly Check[], timeoutMs: number): Promise<CheckResult[]> {
    return runScripts(this.runner, checks, await this.runner.poll(timeoutMs, () => observe(this.runner, checks), allPassed));
  }

  async #expectFailure(at: Block, checks: readonly Check[], durationMs: number, when: string): Promise<void> {
    const results = await this.#check(checks, durationMs);
    if (allPassed(results)) throw new UnitError(this.runner.unit, at.line, `the check passes ${when}`);
    const { message, detail } = results.find(({ code }) => code !== "PASS") ?? {};
    this.#report("PASS", at, `the check fails ${when} (${message}: ${detail})`);
  }

  async #expectPass(task: Task, when: string): Promise<void> {
    const results = await this.#check(task.checks, patienceMs);
    if (!allPassed(results))
      throw new UnitError(this.runner.unit, task.line, `the check fails ${when}:\n${formatResults(results).trimEnd()}`);
    this.#report("PASS", task, `the check passes ${when}`);
  }

  #report(code: CheckResult["code"], { line }: Block, text: string): void {
    this.options.report?.(`${code}  ${this.runner.unit.path}:${line}: ${text}`, code);
  }
}

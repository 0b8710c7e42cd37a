// Counts what was compared, and groups the differences by signature.
import { getOrInsert } from "@lenj/base";
import { compareOutcomes, type Outcome } from "./compare.js";
import { explain } from "./explained.js";
import { collectFields } from "./mutations.js";
import type { Request, Scenario } from "./scenarios.js";

interface Group {
  count: number;
  readonly kinds: Set<string>;
  readonly example: string;
}

const exampleLengthMax = 700;

export class Report {
  /** Requests with at least one unexplained difference. */
  differing = 0;
  #requests = 0;
  #cases = 0;
  readonly #kinds = new Set<string>();
  readonly #groups = new Map<string, Group>();
  readonly #explained = new Map<string, number>();
  readonly #fields = { all: new Set<string>(), sent: new Set<string>(), accepted: new Set<string>() };

  constructor(readonly release: string) {}

  addScenario({ kind, schema, cases }: Scenario): void {
    this.#kinds.add(kind);
    this.#cases += cases;
    collectFields(schema, this.#fields.all);
  }

  add({ kind, schema }: Scenario, request: Request, upstream: Outcome, lenj: Outcome): void {
    this.#requests++;
    if (request.object !== undefined) collectFields(schema, this.#fields.sent, request.object);
    if (request.object !== undefined && upstream.code < 300) collectFields(schema, this.#fields.accepted, request.object);
    const findings = compareOutcomes(upstream, lenj).map((finding) => ({ ...finding, reason: explain(request.id, finding, this.release) }));
    for (const reason of new Set(findings.map((finding) => finding.reason))) {
      if (reason === undefined) this.differing++;
      else this.#explained.set(reason, (this.#explained.get(reason) ?? 0) + 1);
    }
    for (const { signature, detail } of findings.filter(({ reason }) => reason === undefined)) {
      const lines = `${request.id}\n    ${detail}`.split("\n").map((line) => line.slice(0, exampleLengthMax));
      const group = getOrInsert(this.#groups, signature, () => ({ count: 0, kinds: new Set<string>(), example: lines.join("\n") }));
      group.count++;
      group.kinds.add(kind.replace(/\..*/, ""));
    }
  }

  format(): string {
    const { all, sent, accepted } = this.#fields;
    return [
      ...[...this.#groups].map(
        ([signature, { count, kinds, example }]) => `${signature} (${count} in ${[...kinds].join(", ")})\n  ${example}`,
      ),
      ...[...this.#explained].map(([reason, count]) => `explained, ${count} requests: ${reason}`),
      `fields: ${all.size} declared, ${sent.size} sent, ${accepted.size} in objects that kube-apiserver accepted`,
      `${this.#kinds.size} kinds, ${this.#cases} cases, ${this.#requests} requests, ${this.differing} differ in ${this.#groups.size} ways`,
      "",
    ].join("\n");
  }
}

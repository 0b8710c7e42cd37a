// Groups placed pods into families (equivalence classes): pods with the same namespace, labels and affinity terms.
// An affinity or spread rule is evaluated once per family, however many pods it has. A workload's pods are usually one family.
//
// PF1. The counts of a family are those of exactly the pods that were added and not removed.
import type { corev1 } from "@lenj/proto/k8s";

type Labels = Readonly<Record<string, string>>;

interface Member {
  readonly pod: corev1.Pod;
  readonly family?: string;
}

export class PodFamily {
  /** Members by node. */
  readonly nodes = new Map<string, number>();
  /** By a label of nodes: members by its value. Made when first asked for. */
  readonly #domains = new Map<string, Map<string, number>>();

  constructor(
    /** Any member. */
    readonly example: corev1.Pod,
    readonly labelsOf: (node: string) => Labels | undefined,
  ) {}

  add(node: string, count: 1 | -1): void {
    const labels = this.labelsOf(node);
    bump(this.nodes, node, count);
    for (const [key, domain] of this.#domains) if (labels?.[key] !== undefined) bump(domain, labels[key], count);
  }

  domains(key: string): ReadonlyMap<string, number> {
    let domain = this.#domains.get(key);
    if (domain === undefined) {
      domain = new Map();
      for (const [node, count] of this.nodes) {
        const value = this.labelsOf(node)?.[key];
        if (value !== undefined) domain.set(value, (domain.get(value) ?? 0) + count);
      }
      this.#domains.set(key, domain);
    }
    return domain;
  }

  forgetDomains(): void {
    this.#domains.clear();
  }
}

function bump(counts: Map<string, number>, key: string, count: number): void {
  const next = (counts.get(key) ?? 0) + count;
  if (next === 0) counts.delete(key);
  else counts.set(key, next);
}

export class PodFamilies {
  readonly #families = new Map<string, PodFamily>();
  readonly #withAffinity = new Set<PodFamily>();

  /** `labelsOf` a node; after they have changed, `forgetDomains` is due. */
  constructor(readonly labelsOf: (node: string) => Labels | undefined) {}

  add({ pod, family = familyOf(pod) }: Member, node: string): void {
    let known = this.#families.get(family);
    if (known === undefined) {
      known = new PodFamily(pod, this.labelsOf);
      this.#families.set(family, known);
      if (hasPodAffinity(pod)) this.#withAffinity.add(known);
    }
    known.add(node, 1);
  }

  remove({ pod, family = familyOf(pod) }: Member, node: string): void {
    const known = this.#families.get(family);
    if (known === undefined) return;
    known.add(node, -1);
    if (known.nodes.size > 0) return;
    this.#families.delete(family);
    this.#withAffinity.delete(known);
  }

  all(): Iterable<PodFamily> {
    return this.#families.values();
  }

  /** The families that have pod affinity or anti-affinity; usually few. */
  get withAffinity(): ReadonlySet<PodFamily> {
    return this.#withAffinity;
  }

  forgetDomains(): void {
    for (const family of this.#families.values()) family.forgetDomains();
  }
}

const hasPodAffinity = ({ spec }: corev1.Pod): boolean =>
  spec?.affinity?.podAffinity !== undefined || spec?.affinity?.podAntiAffinity !== undefined;

export function familyOf(pod: corev1.Pod): string {
  const { namespace, labels, deletionTimestamp } = pod.metadata ?? {};
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {};
  const terms = podAffinity === undefined && podAntiAffinity === undefined ? "" : JSON.stringify([podAffinity, podAntiAffinity]);
  return `${namespace}${deletionTimestamp === undefined ? "/" : "-"}${JSON.stringify(labels)}${terms}`;
}

/** How many pods there are by value of a node label, with changes that are only supposed. */
export class Tally {
  readonly #changes: ReadonlyMap<string, number> | undefined;

  constructor(
    readonly key: string,
    readonly counts: ReadonlyMap<string, number>,
    changes?: ReadonlyMap<string, number>,
  ) {
    this.#changes = changes;
  }

  get(value: string): number {
    return (this.counts.get(value) ?? 0) + (this.#changes?.get(value) ?? 0);
  }

  /** Whether nobody is counted anywhere. */
  get isEmpty(): boolean {
    for (const value of this.counts.keys()) if (this.get(value) > 0) return false;
    for (const value of this.#changes?.keys() ?? []) if (this.get(value) > 0) return false;
    return true;
  }

  /** The least that one of so many values has; those that are not counted have none. */
  leastOf(values: number): number {
    let least = Number.POSITIVE_INFINITY;
    let known = 0;
    const visit = (value: string): void => {
      known += 1;
      least = Math.min(least, this.get(value));
    };
    for (const value of this.counts.keys()) visit(value);
    for (const value of this.#changes?.keys() ?? []) if (!this.counts.has(value)) visit(value);
    return known < values ? 0 : least;
  }

  /** As if `count` more pods were there. */
  with(value: string, count: number): Tally {
    return new Tally(this.key, this.counts, new Map([...(this.#changes ?? []), [value, (this.#changes?.get(value) ?? 0) + count]]));
  }
}

/** One map for several; a single one is taken as it is. */
export function sumCounts(parts: readonly ReadonlyMap<string, number>[]): ReadonlyMap<string, number> {
  if (parts.length === 1) return parts[0] as ReadonlyMap<string, number>;
  const sum = new Map<string, number>();
  for (const part of parts) for (const [value, count] of part) sum.set(value, (sum.get(value) ?? 0) + count);
  return sum;
}

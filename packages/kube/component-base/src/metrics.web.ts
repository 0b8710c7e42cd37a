// Metrics in the Prometheus text format for browsers, where prom-client does not load.
import { getOrInsert } from "@lenj/base";

type Labels = Readonly<Record<string, string | number>>;

interface MetricOptions {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly string[];
  readonly buckets?: readonly number[];
  readonly registers: readonly Registry[];
  /** Updates the metric, which is `this`, before each scrape. */
  readonly collect?: () => void;
}

export class Registry {
  readonly contentType = "text/plain; version=0.0.4; charset=utf-8";
  readonly #metrics: Metric[] = [];

  registerMetric(metric: Metric): void {
    this.#metrics.push(metric);
  }

  async metrics(): Promise<string> {
    return `${this.#metrics.map((metric) => metric.format()).join("\n\n")}\n`;
  }
}

interface Series {
  readonly labels: Labels;
  /** For a histogram, the sum. */
  value: number;
  /** For a histogram, the observations in each bucket, not cumulative. */
  readonly counts: number[];
}

abstract class Metric {
  protected abstract readonly type: string;
  readonly #series = new Map<string, Series>();

  constructor(protected readonly options: MetricOptions) {
    for (const registry of options.registers) registry.registerMetric(this);
    this.reset();
  }

  reset(): void {
    this.#series.clear();
    if (!this.options.labelNames?.length) this.seriesOf({});
  }

  format(): string {
    const { name, help, collect } = this.options;
    collect?.call(this);
    const samples = [...this.#series.values()].flatMap((series) => this.samplesOf(series));
    return [`# HELP ${name} ${escapeText(help)}`, `# TYPE ${name} ${this.type}`, ...samples].join("\n");
  }

  protected samplesOf({ labels, value }: Series): string[] {
    return [formatSample(this.options.name, labels, value)];
  }

  protected seriesOf(labels: Labels): Series {
    const key = this.options.labelNames?.map((name) => labels[name]).join("\0") ?? "";
    return getOrInsert(this.#series, key, () => ({ labels, value: 0, counts: [] }));
  }
}

export class Counter extends Metric {
  protected readonly type: string = "counter";

  inc(labels: Labels | number = {}, amount = 1): void {
    if (typeof labels === "number") this.inc({}, labels);
    else this.seriesOf(labels).value += amount;
  }
}

export class Gauge extends Counter {
  protected override readonly type = "gauge";

  dec(labels: Labels | number = {}, amount = 1): void {
    this.inc(typeof labels === "number" ? -labels : labels, -amount);
  }

  set(labels: Labels | number, value = 0): void {
    if (typeof labels === "number") this.set({}, labels);
    else this.seriesOf(labels).value = value;
  }
}

export class Histogram extends Metric {
  protected readonly type = "histogram";
  readonly #bounds = [...(this.options.buckets ?? []), Number.POSITIVE_INFINITY];

  observe(labels: Labels | number, value = 0): void {
    const [series, observed] = typeof labels === "number" ? [this.seriesOf({}), labels] : [this.seriesOf(labels), value];
    const bucket = this.#bounds.findIndex((bound) => observed <= bound);
    series.counts[bucket] = (series.counts[bucket] ?? 0) + 1;
    series.value += observed;
  }

  protected override samplesOf({ labels, value, counts }: Series): string[] {
    const { name } = this.options;
    let count = 0;
    const buckets = this.#bounds.map((bound, bucket) => {
      count += counts[bucket] ?? 0;
      return formatSample(`${name}_bucket`, { le: formatNumber(bound), ...labels }, count);
    });
    return [...buckets, formatSample(`${name}_sum`, labels, value), formatSample(`${name}_count`, labels, count)];
  }
}

export function exponentialBuckets(start: number, factor: number, count: number): number[] {
  const buckets: number[] = [];
  for (let bound = start; buckets.length < count; bound *= factor) buckets.push(bound);
  return buckets;
}

const escapeText = (text: string): string => text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
const formatNumber = (value: number): string => (value === Number.POSITIVE_INFINITY ? "+Inf" : String(value));

function formatSample(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeText(String(text)).replaceAll('"', '\\"')}"`);
  return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${formatNumber(value)}`;
}

// Prometheus' text format for series whose labels come and go with pods. Source: prometheus.io, exposition formats 0.0.4.

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  readonly samples: readonly Sample[];
}

/** Families without a sample are left out, as clients of the format do. */
export function formatMetrics(families: readonly MetricFamily[]): string {
  return families
    .filter(({ samples }) => samples.length > 0)
    .map(({ name, help, type, samples }) => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${samples.map(lineOf(name)).join("")}`)
    .join("");
}

function lineOf(name: string): (sample: Sample) => string {
  return ({ labels, value }) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeLabel(text)}"`);
    return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}\n`;
  };
}

function escapeLabel(text: string): string {
  return text.replace(/\\/g, "\\\\").replace(/\n/g, "\\n").replace(/"/g, '\\"');
}

/** One sample, or none where the value is not known. */
export function sample(value: number | undefined, labels: Readonly<Record<string, string>> = {}): Sample[] {
  return value === undefined ? [] : [{ labels, value }];
}

// The JSON Schema of experiment files, for editors. The reader is stricter; a test keeps the keys of both the same. Pure.
import { models } from "@lenj/consistency";
import { expectationOf, faultDescriptors, faultTypes, type Parameter, parametersOf, scopesOf, type Unit } from "@lenj/faults";
import { percentiles, phases } from "../experiment.js";

type Schema = Readonly<Record<string, unknown>>;
type Fields = Readonly<Record<string, Schema>>;

const of =
  (type: string | readonly string[], more: Schema = {}) =>
  (description: string): Schema => ({ description, type, ...more });
const text = of("string");
const flag = of("boolean");
const integer = of("integer", { minimum: 0 });
const duration = of(["string", "integer"], { pattern: "^[-+]?(0|([0-9.]+(ns|us|\u00b5s|ms|s|m|h))+)$", maximum: 0 });
const percent = of("string", { pattern: "^[0-9.]+ ?%$" });
const argv = (description: string): Schema =>
  of(["string", "array"])(`${description} A string is run by sh -c; a list is a program and its arguments.`);
const list = (description: string, items: Schema): Schema => ({ description, type: ["array", "null"], items });
const mapping = (properties: Fields, ...required: string[]): Schema => ({
  type: ["object", "null"],
  properties,
  required,
  additionalProperties: false,
});
const named = (name: string, description: string): Schema => ({ description, allOf: [{ $ref: `#/definitions/${name}` }] });
/** The first key of each variant selects it. */
const variants = (all: readonly Fields[], common: Fields, ...required: string[]): Schema => ({
  anyOf: all.map((fields) => mapping({ ...fields, ...common }, ...Object.keys(fields).slice(0, 1), ...required)),
});

const namespace = text("Default: the experiment's namespace.");
const status = of(["integer", "array"])("The status codes that count as success. Default: 200 to 399.");
const selection = mapping(
  {
    pods: text("A label selector, such as app=redis."),
    namespace,
    pick: of(["string", "integer"])("one, all, a number or a percentage. Default: one; for `from`, all."),
    where: argv("Keeps the pods in which this command succeeds."),
    namedBy: argv("Keeps the pod whose name or address this command prints in most pods."),
    container: text("The container in which `where` and `namedBy` run."),
  },
  "pods",
);
const command = {
  run: argv("The command."),
  in: named("target", "The pod to run it in: KIND/NAME, or a selection. Default: the host."),
  container: text("Default: the pod's default container."),
};
const range = { min: of("number")("The lowest value that passes."), max: of("number")("The highest value that passes.") };
const cel = text("A CEL expression on `object` or `objects` that must be true.");
const checks: readonly Fields[] = [
  {
    http: text("A URL with the name that a pod would use. localhost is the host."),
    status,
    body: text("A regular expression that the response must match."),
    method: text("Default: GET, or POST with `send`."),
    headers: of("object")("Request headers."),
    send: text("The request body."),
  },
  { grpc: text("HOST:PORT of a gRPC health service without TLS."), service: text("Default: the whole server.") },
  { tcp: text("HOST:PORT that must accept a connection.") },
  { ...command, output: text("A regular expression that standard output must match.") },
  { cel, object: text("KIND/NAME.") },
  { cel, objects: text("A kind, such as pods."), selector: text("A label selector.") },
  { metric: text("A series selector. The matching samples are summed."), url: text("The metrics endpoint."), ...range },
  { promql: text("An instant query. Every sample must be in range."), url: text("The Prometheus server."), ...range },
];
const checkFields = { namespace, timeout: duration("Default: 2s; for `run` and `cel`, 10s.") };
const bounds = {
  availability: percent("The share that must succeed."),
  latency: mapping(Object.fromEntries(percentiles.map((name) => [name, duration("The highest latency allowed at this percentile.")]))),
  recovery: duration("The longest outage allowed."),
};
const trigger = {
  at: duration("Time since the load began."),
  when: named("check", "Wait until this check passes."),
  within: duration("How long to wait for `when`. Default: the rest of the duration."),
};
const actions: readonly Fields[] = [
  { apply: text("A manifest file or directory.") },
  { rollout: text("KIND/NAME. Waits until the rollout is complete."), image: text("IMAGE or CONTAINER=IMAGE. Default: restart the pods.") },
  { scale: text("KIND/NAME."), replicas: integer("The new number of replicas.") },
  { drain: text("A node. It is uncordoned at the end of the run.") },
  command,
];
const actionFields = { name: text("Shown in the timeline."), namespace, timeout: duration("Default: 2m.") };

const units: Readonly<Partial<Record<Unit, (description: string) => Schema>>> = {
  duration,
  offset: duration,
  percent,
  flag,
  count: integer,
  host: (description) => ({ description, anyOf: [{ $ref: "#/definitions/target" }, { type: "array" }] }),
};

function parameterSchema(parameter: Parameter): Schema {
  const description = `${parameter.help}: ${expectationOf(parameter)}`;
  return parameter.choices
    ? { description, enum: [...parameter.choices, ...parameter.choices.map(Number).filter(Number.isInteger)] }
    : (units[parameter.unit] ?? of(["string", "number", "array"]))(description);
}

const faults: readonly Fields[] = [
  ...faultTypes.map((type) => ({
    [type]: scopesOf(type).includes("pod") ? named("target", faultDescriptors[type].summary) : text(faultDescriptors[type].summary),
    ...Object.fromEntries(parametersOf(type).map((parameter) => [parameter.name, parameterSchema(parameter)])),
  })),
  { chaos: of(["string", "object"])("A Chaos Mesh resource, or the name of its file.") },
];
const faultFields = {
  for: duration("How long the fault lasts. Default: until the end of the duration."),
  until: named("check", "End the fault as soon as this check passes, which must happen within `for`."),
};

const load = mapping({
  requests: list(
    "HTTP requests to Services, each on a new connection.",
    mapping(
      {
        service: text("NAME or NAMESPACE/NAME."),
        port: integer("Default: 80."),
        path: text("Default: /."),
        status,
        perSecond: integer("Default: 20."),
        timeout: duration("Default: 2s."),
      },
      "service",
    ),
  ),
  writes: mapping({
    clients: integer("Writers to the Kubernetes API. Default: 4."),
    perSecond: integer("Default: 20."),
    timeout: duration("Default: 3s."),
  }),
  clients: list(
    "Programs that print their operations on a data store as JSON lines.",
    mapping(
      {
        name: text("Shown in reports."),
        model: { description: "What the history is checked against.", enum: models },
        ...command,
        namespace,
        forward: of("object")("VARIABLE: HOST:PORT. The variable gets a local address that leads there."),
        expect: mapping({ ...bounds, staleReads: flag("Allow stale reads of a set or counter.") }),
      },
      ...["name", "model", "run"],
    ),
  ),
});
const probeFields = {
  name: text("Shown in reports."),
  phases: { description: "When it must pass. Default: all three.", anyOf: [{ enum: phases }, { type: "array", items: { enum: phases } }] },
  every: duration("The interval during the run. Default: 1s."),
  expect: mapping(bounds),
};

export const experimentSchema: Schema = {
  $schema: "http://json-schema.org/draft-07/schema#",
  title: "Lenj experiment",
  definitions: { check: variants(checks, checkFields), target: { anyOf: [{ type: "string" }, selection] } },
  ...mapping(
    {
      name: text("The title of reports."),
      description: text("Shown in the HTML report."),
      duration: duration("The run lasts at least this long, and until its steps and timed faults are over."),
      seed: integer("For random faults and targets."),
      namespace: text("The default namespace. It is created for the run if it does not exist."),
      manifests: list("Applied first. The objects that this creates are deleted afterwards.", { type: "string" }),
      setup: list("Steps that run in order before the load.", variants(actions, actionFields)),
      load,
      probes: list("Checks before, during and after the run.", variants(checks, { ...checkFields, ...probeFields }, "name")),
      steps: list("Your own steps during the run.", variants(actions, { ...actionFields, ...trigger })),
      faults: list(
        "Faults at a time or on a condition.",
        variants(faults, { ...faultFields, ...trigger, seed: integer("For this fault's random targets.") }),
      ),
      random: mapping(
        {
          every: duration("The interval between random faults."),
          from: duration("Default: 0."),
          until: duration("Default: the duration."),
          choose: list("One of these is drawn each time.", variants(faults, faultFields)),
        },
        ...["every", "choose"],
      ),
      expect: mapping({
        ...bounds,
        failedRequests: of(["integer", "string"])("A number or a percentage."),
        writeGap: duration("The longest time without an acknowledged API write."),
        healedWithin: duration("The time allowed for recovery after the run. Default: 60s."),
        abort: flag("End the run as soon as a bound can no longer be met."),
      }),
    },
    ...["name", "duration"],
  ),
};

// The user's steps, and when a step or fault begins. Pure.
import { defined } from "@lenj/lab";
import type { Action, Command, Step, Trigger } from "../experiment.js";
import { check } from "./check.js";
import { command, namespace, reference } from "./common-fields.js";
import { duration, durationOrZero, integer, mappingOf, matching, readOneOf, shape, text } from "./format/index.js";

const nameLengthMax = 50;

export interface RunContext {
  readonly namespace: string;
  readonly durationMs: number;
}

export const trigger = shape(
  {
    fields: {
      at: durationOrZero.optional("The time since the load began. Required without `when`."),
      when: mappingOf(check, "Waits until this check passes."),
      within: duration.optional("How long to wait for `when`. Default: the rest of the duration."),
    },
  },
  ({ at: atMs = 0, when: readWhen, within }, reader, { namespace, durationMs }: RunContext): Trigger => {
    const when = readWhen(namespace);
    if (atMs > durationMs) reader.report(["at"], "must lie within the run's duration");
    if (when === undefined) reader.required("at", undefined);
    if (when === undefined && reader.has("within")) reader.report(["within"], "needs `when`");
    return defined({ atMs, when, withinMs: within });
  },
);

/** `subject` is for the default name. */
const types = {
  apply: shape(
    { fields: { apply: text.required("Applies a manifest file or directory. New objects are deleted after the run.", "") } },
    ({ apply }) => ({
      type: "apply",
      file: apply,
      subject: apply,
    }),
  ),
  rollout: shape(
    {
      fields: {
        rollout: reference.required("Changes a workload, and waits until the rollout is complete.", ""),
        image: matching("IMAGE or CONTAINER=IMAGE", /^\w\S*$/).optional(
          "An IMAGE goes to the containers that use its repository, or to all if none does. Default: restart the pods.",
        ),
      },
    },
    ({ rollout, image }) => defined({ type: "rollout", workload: rollout, image, subject: rollout }),
  ),
  scale: shape(
    {
      fields: {
        scale: reference.required("Scales a workload.", ""),
        replicas: integer(0, 2 ** 31 - 1).required("The new number of replicas.", 0),
      },
    },
    ({ scale, replicas }) => ({ type: "scale", workload: scale, replicas, subject: `${scale} to ${replicas}` }),
  ),
  drain: shape(
    {
      fields: {
        drain: matching("the name of a node", /^[a-z0-9][a-z0-9.-]*$/).required(
          "Evicts the node's pods. It is uncordoned after the run.",
          "",
        ),
      },
    },
    ({ drain }) => ({ type: "drain", node: drain, subject: drain }),
  ),
  run: shape({ includes: [command], fields: {} }, (_, reader, inherited: string) => {
    const given = command.read(reader, inherited);
    return { type: "run", ...given, subject: summaryOf(given) };
  }),
};

export const action = shape(
  {
    title: "Action",
    oneOf: types,
    fields: { name: text.optional("Shown in the timeline."), namespace, timeout: duration.or("2m", "How long it may take.") },
  },
  ({ name, namespace: given, timeout }, reader, inherited: string): Action => {
    const namespace = given ?? inherited;
    const { subject, ...body } = readOneOf(reader, types, namespace) ?? { type: "apply", file: "", subject: "" };
    return { ...body, name: name ?? `${body.type} ${subject}`, namespace, timeoutMs: timeout } as Action;
  },
);

export const step = shape(
  { title: "Step", includes: [action, trigger], fields: {} },
  (_, reader, context: RunContext): Step => ({ ...trigger.read(reader, context), ...action.read(reader, context.namespace) }),
);

function summaryOf({ argv }: Command): string {
  const line = argv
    .join(" ")
    .replace(/^sh -c /, "")
    .replace(/\s+/g, " ")
    .trim();
  return line.length > nameLengthMax ? `${line.slice(0, nameLengthMax)}...` : line;
}

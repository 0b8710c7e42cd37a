// Faults of the Kubernetes API for one service account: their parameters, and how they are described.
import type { Parameter } from "./parameter.js";

const readVerbs = ["get", "list", "watch"];
const writeVerbs = ["create", "update", "patch", "delete", "deletecollection"];
const errorCodes = ["403", "409", "500", "503", "504"] as const;
const watchModes = ["drop", "stall", "expire"] as const;

/** `verbs` and `resources` are comma-separated. */
type Requests = { verbs?: string; resources?: string; percent?: number };

export interface ApiFaultParameters {
  throttle: Requests;
  "api-error": Requests & { code?: (typeof errorCodes)[number] };
  "lost-response": Requests;
  "stale-read": Requests;
  "broken-watch": Omit<Requests, "verbs"> & { mode?: (typeof watchModes)[number] };
}

const option = { scope: "service account", isModifier: true } as const;
const verbs = (items: readonly string[], byDefault = "all"): Parameter => ({
  name: "verbs",
  unit: "text",
  items,
  ...option,
  help: `affect only these verbs, comma-separated (default: ${byDefault})`,
});
const selection: Readonly<Record<"resources" | "percent", Parameter>> = {
  resources: { name: "resources", unit: "text", ...option, help: "affect only these resources, such as pods/status,deployments.apps" },
  percent: { name: "percent", unit: "percent", ...option, help: "share of requests to affect (default 100%)" },
};
const anyVerb = verbs([...readVerbs, ...writeVerbs]);

function note({ verbs, resources, percent }: Readonly<Requests>): string {
  const notes = [verbs, resources, percent !== undefined && `${percent}% of requests`].filter(Boolean);
  return notes.length === 0 ? "" : ` (${notes.join("; ")})`;
}

export const apiFaultDescriptors = {
  throttle: {
    summary: "make the api-server reject the requests of a service account, scheduler, controller-manager or kubelet with 429",
    target: "process",
    alsoTargets: "service account",
    parameters: { verbs: anyVerb, ...selection },
    describe: (fault: Requests): string => `is throttled by the api-server${note(fault)}`,
    describeCleared: (): string => "is no longer throttled",
  },
  "api-error": {
    summary: "make a service account's API requests fail without taking effect",
    target: "service account",
    parameters: {
      code: { name: "code", unit: "choice", choices: errorCodes, example: "503", help: "HTTP status of the error (default 500)" },
      verbs: anyVerb,
      ...selection,
    },
    describe: ({ code = "500", ...rest }: ApiFaultParameters["api-error"]): string =>
      `has a fault that fails API requests with ${code}${note(rest)}`,
    describeCleared: (): string => "has no API errors any more",
  },
  "lost-response": {
    summary: "let a service account's API writes take effect, but drop their responses",
    target: "service account",
    parameters: { verbs: verbs(["get", "list", ...writeVerbs], "all writes"), ...selection },
    describe: (fault: Requests): string => `has a fault that loses API responses${note(fault)}`,
    describeCleared: (): string => "has no lost API responses any more",
  },
  "stale-read": {
    summary: "serve a service account's API reads from the state at the time of the injection",
    target: "service account",
    parameters: { verbs: verbs(readVerbs, readVerbs.join()), ...selection },
    describe: (fault: Requests): string => `has a stale view of the API${note(fault)}`,
    describeCleared: (): string => "has no stale view of the API any more",
  },
  "broken-watch": {
    summary: "drop, stall or expire a service account's watches",
    target: "service account",
    parameters: {
      mode: {
        name: "mode",
        unit: "choice",
        choices: watchModes,
        example: "stall",
        help: "drop closes them (default), stall holds their events back, expire ends them with 410",
      },
      ...selection,
    },
    describe: ({ mode = "drop", ...rest }: ApiFaultParameters["broken-watch"]): string => `has a fault that ${mode}s watches${note(rest)}`,
    describeCleared: (): string => "has no broken watches any more",
  },
} as const;

/** The verbs that a fault affects unless it names some. Default: all. */
export const defaultVerbs: Partial<Record<keyof ApiFaultParameters, readonly string[]>> = {
  "lost-response": writeVerbs,
  "stale-read": readVerbs,
};

// The actions that change the lab.
import { expectationOf, type Fault, faultTypes, parametersOf, toFault } from "@lenj/faults";
import { type Change, type LabClient, readParameter } from "@lenj/lab";
import type { ActionPath } from "../model/actions.js";

type Query = Readonly<Record<string, string | undefined>>;
type Route = (lab: LabClient, query: Query) => Promise<Change | Change[]>;

const routes: Readonly<Record<ActionPath, Route>> = {
  "/inject": (lab, { for: duration, ...query }) =>
    lab.inject(readFault(query), duration === undefined ? {} : { durationMs: readDuration(duration) }),
  "/clear": (lab, { id = "" }) => lab.clear({ ids: [id] }),
  "/start": (lab, { target = "" }) => lab.start(target),
  "/resume": (lab, { target = "" }) => lab.resume(target),
  "/power-on": (lab, { target = "" }) => lab.powerOn(target),
  "/heal": (lab, { a, b }) => lab.heal(a, b),
};

/** Resolves with what was done, in words. Undefined for any other path. */
export async function changeLab(
  lab: LabClient,
  { pathname, searchParams }: Pick<URL, "pathname" | "searchParams">,
): Promise<{ text: string } | undefined> {
  const route = routes[pathname as ActionPath];
  if (route === undefined || !pathname.startsWith("/")) return undefined;
  const changes = [await route(lab, Object.fromEntries(searchParams))].flat();
  return { text: changes.map(({ subject, text }) => `${subject} ${text}`).join("; ") || "Nothing to change" };
}

/** The parameters have the names and units of an experiment file: `type=loss&target=node-1&percent=20%`. */
function readFault({ type, target, ...given }: Query): Fault {
  const known = faultTypes.filter((one) => one === type).flatMap(parametersOf);
  const values = Object.entries(given).map(([name, text = ""]) => {
    const parameter = known.find((one) => one.name === name);
    // toFault reports what is unknown or invalid.
    return parameter === undefined ? [name, text] : [parameter.field, readParameter(parameter, text) ?? text];
  });
  return toFault({ ...Object.fromEntries(values), type, target });
}

function readDuration(text: string): number {
  const parameter = { name: "for", unit: "duration", example: "30s", help: "" } as const;
  const durationMs = readParameter(parameter, text);
  if (typeof durationMs !== "number") throw new Error(`Invalid duration ${JSON.stringify(text)}: must be ${expectationOf(parameter)}`);
  return durationMs;
}

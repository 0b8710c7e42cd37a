// The actions that change the lab. Each is also a POST route of the server.
import { expectationOf, type Fault, type FaultType, faultTypes, parametersOf, toFault } from "@lenj/faults";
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

const linkTypes: readonly FaultType[] = ["delay", "loss", "bandwidth"];

/** The routes of earlier releases. */
const deprecatedRoutes: Readonly<Record<string, Route>> = {
  "/process": (lab, { name = "", verb, hold, signal, forMs }) =>
    verb === "start" || verb === "resume" || verb === "replace"
      ? lab[verb](name)
      : inject(lab, { type: verb, target: name, ...(verb === "kill" && { signal }), hold: verb !== "restart" && hold === "true" }, forMs),
  "/power": (lab, { node = "", to, graceful, forMs }) =>
    to === "off" ? inject(lab, { type: "power-off", target: node, graceful: graceful === "true" }, forMs) : lab.powerOn(node),
  "/partition": (lab, { a, b, oneWay, forMs }) => inject(lab, { type: "partition", target: a, from: b, oneWay: oneWay === "true" }, forMs),
  // Replaces all three settings of the link.
  "/link": async (lab, query) => {
    const { host: target = "", forMs } = query;
    const faults = linkTypes.flatMap((type) =>
      parametersOf(type).flatMap(({ field }) =>
        query[field] === undefined ? [] : [toFault({ type, target, [field]: Number(query[field]) })],
      ),
    );
    const changes = await lab.clear({ types: linkTypes, target });
    for (const fault of faults) changes.push(await inject(lab, fault, forMs));
    return changes;
  },
};

/** Resolves with what was done, in words. Undefined for any other path. */
export async function changeLab(
  lab: LabClient,
  { pathname, searchParams }: Pick<URL, "pathname" | "searchParams">,
): Promise<{ text: string } | undefined> {
  const route = routes[pathname as ActionPath] ?? deprecatedRoutes[pathname];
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

const inject = (lab: LabClient, values: Readonly<Record<string, unknown>>, forMs: string | undefined): Promise<Change> =>
  lab.inject(toFault(values), forMs === undefined ? {} : { durationMs: Number(forMs) });

// Sends a scenario's requests to one server.
import { setTimeout as sleep } from "node:timers/promises";
import type { Response } from "./compare.js";
import { currentVersion, type Request, type Scenario } from "./scenarios.js";

export type Send = (request: Pick<Request, "method" | "url" | "contentType" | "body"> & { readonly accept?: string }) => Promise<Response>;

const inFlightMax = 4;
const attemptsMax = 5;
const pollsMax = 600;
const conditionPollsMax = 100;
const ownConditions = [
  ["customresourcedefinitions", /"type":"Established","status":"True"|"status":"True"[^{}]*"type":"Established"/],
  ["apiservices", /"type":"Available"/],
  ["flowschemas", /"type":"Dangling"/],
] as const;

export const requestsOf = ({ absent, before, probes, after }: Scenario): Request[] => [...absent, ...before, ...probes, ...after];

/** The responses by request id. Dry runs that `isWanted` refuses are left out; real writes never are. */
export async function play(
  scenario: Scenario,
  send: Send,
  isWanted: (request: Request) => boolean = () => true,
): Promise<Map<string, Response>> {
  const responses = new Map<string, Response>();
  let version: string | undefined;
  const readVersion = async (): Promise<string> => {
    const { body } = await send({ method: "GET", url: scenario.url, contentType: "", body: "" });
    return (JSON.parse(body) as { metadata?: { resourceVersion?: string } }).metadata?.resourceVersion ?? "";
  };
  const sendOne = async (request: Request): Promise<void> => {
    const isVersioned = request.body.includes(currentVersion);
    for (let attempt = 1; ; attempt++) {
      const body = isVersioned ? request.body.replace(currentVersion, (version ??= await readVersion())) : request.body;
      const response = await send({ ...request, body });
      responses.set(request.id, response);
      // An earlier write, or a controller inside the server, has changed the object.
      if (!isVersioned || response.code !== 409 || attempt === attemptsMax) return;
      version = undefined;
    }
  };
  const sendAll = async (requests: readonly Request[], lanes: number): Promise<void> => {
    const queue = requests.values();
    const lane = async (): Promise<void> => {
      for (const request of queue) await sendOne(request);
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  };
  for (const request of scenario.prerequisites) await send(request);
  // A custom resource is served a moment after its definition is stored.
  const list = { method: "GET", url: scenario.url.replace(/\/[^/]+$/, ""), contentType: "", body: "" };
  const isDefined = scenario.prerequisites.some(({ url }) => url.endsWith("/customresourcedefinitions"));
  for (let polls = 0; isDefined && polls < pollsMax && (await send(list)).code === 404; polls++) await sleep(100);
  await sendAll(scenario.absent.filter(isWanted), inFlightMax);
  await sendAll(scenario.before, 1);
  // The server writes the first condition of these kinds itself. That write would race with the probes, and changes how a CRD is validated.
  const condition = ownConditions.find(([plural]) => scenario.url.includes(`/${plural}/`))?.[1];
  for (let polls = 0; condition !== undefined && polls < conditionPollsMax; polls++) {
    const { code, body } = await send({ ...list, url: scenario.url });
    if (code !== 200 || condition.test(body)) break;
    await sleep(100);
  }
  await sendAll(scenario.probes.filter(isWanted), inFlightMax);
  await sendAll(scenario.after, 1);
  return responses;
}

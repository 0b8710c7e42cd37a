// What etcd's metrics lack of a member's status, from the JSON gateway of its Maintenance service.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { json } from "node:stream/consumers";
import { storePorts } from "../../topology/addresses.js";
import type { LabPaths } from "../../topology/config.js";
import type { StoreStatus } from "../store-status.js";
import { probeMsMax } from "./probes.js";

/** Undefined if the member does not respond. It needs no quorum. */
export async function readEtcdStatus(
  host: string,
  { pki }: LabPaths,
  allowanceMs: number,
): Promise<Pick<StoreStatus, "term" | "alarms"> | undefined> {
  try {
    const [ca, cert, key] = ["ca.crt", "client.crt", "client.key"].map((file) => readFileSync(`${pki}/etcd/${file}`));
    const signal = AbortSignal.timeout(probeMsMax + allowanceMs);
    const sent = request({ host, port: storePorts.client, method: "POST", path: "/v3/maintenance/status", ca, cert, key, signal });
    // `once` and `json` report errors.
    sent.on("error", () => {}).end("{}");
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const { raftTerm = 0, errors = [] } = (await json(response)) as { raftTerm?: string; errors?: string[] };
    return { term: Number(raftTerm), alarms: [...new Set(errors.flatMap((text) => /alarm:(\w+)/.exec(text)?.[1] ?? []))].sort() };
  } catch {
    return undefined;
  }
}

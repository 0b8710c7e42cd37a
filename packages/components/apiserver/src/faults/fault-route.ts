// How a lab's supervisor changes the API faults of a running server. The path exists only with --api-faults.
import { newBadRequest } from "@lenj/apimachinery";
import { decodeUTF8 } from "@lenj/base/bytes";
import { type ApiFaultSet, apiFaultsPath, parseApiFaultSet } from "@lenj/faults";
import { forbidden } from "../request/forbidden.js";
import type { NonResourceHandler } from "../rest/front.js";
import { bodyLimitBytes } from "../rest/request-body.js";
import { sendDocument } from "../rest/respond.js";
import type { ApiFaults } from "./api-faults.js";

const administrators = "system:masters";

/** Applies `initial`. PUT replaces the faults, and responds with the generation in effect and each fault's hits and problem. */
export function withFaultRoute(others: NonResourceHandler, faults: ApiFaults, initial: ApiFaultSet): NonResourceHandler {
  let current = initial;
  faults.set(current.rules);
  return async (exchange, answer, record) => {
    if (exchange.path !== apiFaultsPath || exchange.method !== "PUT") return others(exchange, answer, record);
    // As for the lab API, neither RBAC nor impersonation grants this.
    if (!record.user.groups.includes(administrators))
      throw forbidden(record.attributesFor(record.user), `only the group ${administrators} can inject faults`);
    const text = decodeUTF8(await exchange.readBody(bodyLimitBytes));
    try {
      const next = parseApiFaultSet(text);
      // A request that timed out may arrive after its successor.
      if (next.generation > current.generation) current = next;
    } catch (error) {
      throw newBadRequest((error as Error).message);
    }
    faults.set(current.rules);
    await sendDocument(answer, 200, {
      generation: current.generation,
      problems: current.rules.map(({ fault }) => faults.problemOf(fault) ?? ""),
      hits: current.rules.map((rule) => faults.hitsOf(rule)),
    });
    return true;
  };
}

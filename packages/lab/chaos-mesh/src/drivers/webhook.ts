// The validating admission webhook: it refuses invalid resources, and faults that this lab cannot inject.

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { createServer, type Server } from "node:https";
import { json } from "node:stream/consumers";
import { serverTimeouts } from "@lenj/base";
import type { FaultInjector } from "../chaos-controller.js";
import { sampleFaults } from "../core/experiment.js";
import { formatProblem } from "../core/fields.js";
import { readChaos } from "../core/read.js";

export interface WebhookOptions {
  readonly address: string;
  readonly port: number;
  /** In PEM. */
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

interface AdmissionRequest {
  readonly uid: string;
  readonly operation: string;
  readonly object: unknown;
}

/** Two objects of the largest size that the API server accepts. A larger request is disconnected. */
const requestBytesMax = 7 * 2 ** 20;

export async function serveWebhook({ address, port, cert, key }: WebhookOptions, injector: FaultInjector): Promise<Server> {
  const review = async (incoming: IncomingMessage): Promise<string> => {
    const { request } = (await json(limited(incoming))) as { request: AdmissionRequest };
    const message = await refusalOf(request, injector);
    const response = { uid: request.uid, allowed: message === undefined, ...(message && { status: { code: 400, message } }) };
    return JSON.stringify({ apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response });
  };
  const server = createServer({ ...serverTimeouts, cert, key, keepAliveTimeout: 0 }, (incoming, outgoing) => {
    review(incoming).then(
      (body) => outgoing.writeHead(200, { "content-type": "application/json" }).end(body),
      (error: Error) => outgoing.writeHead(400).end(error.message),
    );
  });
  await once(server.listen(port, address), "listening");
  return server;
}

async function* limited(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > requestBytesMax) throw new Error("The request is too large");
    yield chunk;
  }
}

/** Updates arrive only if they change the spec. */
async function refusalOf({ operation, object }: AdmissionRequest, injector: FaultInjector): Promise<string | undefined> {
  const { resource, problems } = readChaos(object);
  if (problems !== undefined) return problems.map(formatProblem).join("; ");
  if (operation === "UPDATE" && resource.kind !== "Schedule") return `spec is immutable: delete the ${resource.kind} and create it again`;
  try {
    for (const fault of sampleFaults(resource.kind === "Schedule" ? resource.chaos : resource))
      await injector.inject(fault, { dryRun: true });
    return undefined;
  } catch (error) {
    return `spec cannot be injected: ${(error as Error).message}`;
  }
}

// The admission and conversion webhook of one cluster. It records each review, and acts on the object's label `webhook`.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { type APIObject, textOf } from "./connection.js";
import { type Fields, post, type Request } from "./scenario.js";
import { sharedGroup } from "./scenarios/custom-resources.js";
import { namespaceIn, type Witness } from "./witness.js";

interface ReviewRequest extends Fields {
  readonly uid: string;
  readonly operation?: string;
  readonly userInfo?: { readonly username: string };
  readonly object?: APIObject | null;
  readonly oldObject?: APIObject | null;
  readonly objects?: readonly APIObject[];
  readonly desiredAPIVersion?: string;
}

export interface Webhook {
  clientConfig(name: string): Fields;
  close(): void;
}

export async function startWebhook(witnesses: ReadonlyMap<string, Witness>): Promise<Webhook> {
  const life = { validDays: 1, nowMs: Date.now() };
  const authority = await createAuthority({ commonName: "twin-webhook-ca", ...life });
  const certificate = await issueCertificate(authority, {
    commonName: "twin-webhook",
    ipAddresses: ["127.0.0.1"],
    usages: ["server"],
    ...life,
  });
  const respond = (webhook: string, content: string): string => {
    const { apiVersion, kind, request } = JSON.parse(content) as Fields & { request: ReviewRequest };
    // The API server's own writes do not happen at a fixed point of a scenario.
    const isRecorded = webhook !== "convert" && request.userInfo?.username !== "system:apiserver";
    if (isRecorded) witnesses.get(namespaceIn(content))?.reviews.push({ webhook, request });
    return JSON.stringify({ apiVersion, kind, response: { uid: request.uid, ...decide(webhook, request) } });
  };
  // A client that reuses a connection while the server closes it would fail its request.
  const server = createServer({ ...certificate, keepAliveTimeout: 0 }, (request, response) => {
    textOf(request)
      .then((content) =>
        response.setHeader("content-type", "application/json").end(respond(/\w+/.exec(request.url ?? "")?.[0] ?? "", content)),
      )
      .catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    clientConfig: (name) => ({ url: `https://127.0.0.1:${port}/${name}`, caBundle: btoa(authority.cert) }),
    close: () => server.close().closeAllConnections(),
  };
}

function decide(webhook: string, request: ReviewRequest): Fields {
  if (webhook === "convert") {
    const convertedObjects = request.objects?.map((object) => ({ ...object, apiVersion: request.desiredAPIVersion }));
    return { result: { status: "Success" }, convertedObjects };
  }
  const wish = (request.object ?? request.oldObject)?.metadata?.labels?.["webhook"];
  if (webhook === "mutating" && wish === "mutate" && request.operation !== "DELETE") {
    const patch = btoa(JSON.stringify([{ op: "add", path: "/metadata/labels/mutated", value: "yes" }]));
    return { allowed: true, patchType: "JSONPatch", patch };
  }
  if (webhook === "validating" && wish === `deny-${request.operation}`)
    return { allowed: false, status: { message: "the label forbids it" } };
  return { allowed: true, ...(wish === "warn" && { warnings: [`from ${webhook}`], auditAnnotations: { warned: "yes" } }) };
}

export function webhookConfigurations(webhook: Webhook): Request[] {
  const everything = { operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"] };
  const hook = (name: string, rest: Fields = {}): Fields => ({
    name: `${name}.${sharedGroup}`,
    clientConfig: webhook.clientConfig(name),
    rules: [everything],
    sideEffects: "None",
    timeoutSeconds: 30,
    admissionReviewVersions: ["v1"],
    ...rest,
  });
  const configuration = (type: string, ...webhooks: readonly Fields[]): Request =>
    post(`/apis/admissionregistration.k8s.io/v1/${type}webhookconfigurations`, { metadata: { name: "twin" }, webhooks });
  return [
    configuration("mutating", hook("mutating")),
    configuration(
      "validating",
      hook("validating"),
      hook("equivalent", { rules: [{ ...everything, apiGroups: [sharedGroup, "autoscaling"], apiVersions: ["v1"] }] }),
      hook("selective", { objectSelector: { matchExpressions: [{ key: "webhook", operator: "Exists" }] } }),
    ),
  ];
}

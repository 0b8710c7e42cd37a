// A server with its usual admission plugins, and two webhooks that record every review in the namespace "default".
import { builtinResources } from "@lenj/api";
import type { KubernetesObject } from "@lenj/apimachinery";
import type { WebhookTarget } from "../core/webhook.js";
import { startTestAssembly, type TestAssembly } from "./test-assembly.js";
import { type TestAnswer, TestFront } from "./test-front.js";

export interface RecordedReview {
  readonly stage: "mutating" | "validating";
  readonly operation: string;
  readonly name?: string;
  readonly resource: { readonly resource: string };
  readonly subResource?: string;
  readonly object: KubernetesObject | null;
  readonly oldObject: KubernetesObject | null;
}

export interface RecordedAnswer extends TestAnswer {
  readonly reviews: readonly RecordedReview[];
  /** One text for each validating review, such as "CREATE pods/eviction". */
  readonly seen: readonly string[];
}

const patchTypes: Readonly<Record<string, string>> = {
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
  strategic: "application/strategic-merge-patch+json",
  apply: "application/apply-patch+yaml",
};

export class RecordedServer implements AsyncDisposable {
  /** The JSON patch with which the mutating webhook responds. */
  patch: readonly object[] = [];
  test!: TestAssembly;
  front!: TestFront;
  #reviews: RecordedReview[] = [];

  static async start(): Promise<RecordedServer> {
    const server = new RecordedServer();
    const webhooks = { call: (target: WebhookTarget, body: object) => Promise.resolve(server.#respond(target, body)) };
    server.test = await startTestAssembly({ declarations: builtinResources, plugins: "those of a server", webhooks });
    server.front = new TestFront(server.test);
    await server.send("POST", "/api/v1/namespaces", { metadata: { name: "default" } });
    await server.send("POST", "/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
    const rules = [{ apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"], operations: ["*"], scope: "Namespaced" }];
    for (const stage of ["mutating", "validating"]) {
      const webhook = { name: "all.example.com", clientConfig: { url: `https://${stage}/` }, rules, sideEffects: "None" };
      const body = { metadata: { name: "all" }, webhooks: [{ ...webhook, admissionReviewVersions: ["v1"] }] };
      await server.send("POST", `/apis/admissionregistration.k8s.io/v1/${stage}webhookconfigurations`, body);
    }
    return server;
  }

  /** `method` may be a type of patch: merge, json, strategic or apply. */
  async send(method: string, url: string, body?: object | string): Promise<RecordedAnswer> {
    this.#reviews = [];
    const headers = { "content-type": patchTypes[method] ?? "application/json" };
    const answer = await this.front.request(method in patchTypes ? "PATCH" : method, url, { headers, ...(body !== undefined && { body }) });
    await this.test.caughtUp();
    const seen = this.#reviews
      .filter(({ stage }) => stage === "validating")
      .map(({ operation, resource, subResource }) => `${operation} ${resource.resource}${subResource ? `/${subResource}` : ""}`);
    return { ...answer, reviews: this.#reviews, seen };
  }

  #respond({ url = "" }: WebhookTarget, body: object): object {
    const { request, ...type } = structuredClone(body) as { request: RecordedReview & { uid: string } };
    const stage = url.includes("mutating") ? "mutating" : "validating";
    this.#reviews.push({ ...request, stage });
    const patch = Buffer.from(JSON.stringify(this.patch)).toString("base64");
    const change = stage === "mutating" && this.patch.length > 0 && { patchType: "JSONPatch", patch };
    return { ...type, response: { uid: request.uid, allowed: true, ...change } };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.test.close();
  }
}

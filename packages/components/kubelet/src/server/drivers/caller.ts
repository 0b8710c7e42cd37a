// Authenticates and authorizes requests to the kubelet, as subresources of its Node. Source: cmd/kubelet/app/auth.go.
import type { IncomingMessage } from "node:http";
import type { Clock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import { type AccessOptions, DelegatedAccess, type Refusal } from "@lenj/controller-runtime/access";
import { subresourcesOf, verbOf } from "../core/access.js";

export interface GateOptions extends AccessOptions {
  readonly nodeName: string;
  /** Everyone who is known may do everything. */
  readonly alwaysAllow: boolean;
}

export class Gate {
  readonly #access: DelegatedAccess;

  constructor(
    readonly options: GateOptions,
    readonly ports: { readonly client: ApiClient; readonly clock: Clock },
  ) {
    this.#access = new DelegatedAccess(options, ports);
  }

  /** Resolves with undefined if the request is allowed. */
  async refusal(request: IncomingMessage, path: string): Promise<Refusal | undefined> {
    const caller = await this.#access.callerOf(request);
    if (caller === undefined) return { code: 401, text: "Unauthorized" };
    if (this.options.alwaysAllow) return undefined;
    const verb = verbOf(request.method);
    const subresources = subresourcesOf(path);
    for (const subresource of subresources) {
      const resourceAttributes = { verb, group: "", version: "v1", resource: "nodes", subresource, name: this.options.nodeName };
      if (await this.#access.isAllowed(caller, { resourceAttributes })) return undefined;
    }
    const text = `Forbidden (user=${caller.user}, verb=${verb}, resource=nodes, subresource(s)=[${subresources.join(" ")}])`;
    return { code: 403, text };
  }
}

// A CPU limit for processes that are already running, and API load that counts every unexpected response.

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { fetchText } from "@lenj/base";
import { loadKubeconfig } from "@lenj/client";
import type { Lab } from "./lab.js";

const periodUs = 100_000;

/** Makes the processes share `cpus`. Disposing moves them back to the cgroups that they came from. */
export function throttle(pids: readonly number[], cpus: number): Disposable & { throttledPeriods(): number } {
  const isV1 = existsSync("/sys/fs/cgroup/cpu/cpu.cfs_quota_us");
  const root = isV1 ? "/sys/fs/cgroup/cpu" : "/sys/fs/cgroup";
  const ownCgroup = isV1 ? /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m : /^0::(.*)$/m;
  const origins = new Map(pids.map((pid) => [String(pid), ownCgroup.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8"))?.[1] ?? "/"]));
  const cgroup = `${root}/lenj-throttled-${process.pid}`;
  mkdirSync(cgroup);
  const quotaUs = Math.round(cpus * periodUs);
  if (isV1) writeFileSync(`${cgroup}/cpu.cfs_quota_us`, String(quotaUs));
  else writeFileSync(`${cgroup}/cpu.max`, `${quotaUs} ${periodUs}`);
  for (const pid of origins.keys()) writeFileSync(`${cgroup}/cgroup.procs`, pid);
  return {
    throttledPeriods: () => Number(/^nr_throttled (\d+)/m.exec(readFileSync(`${cgroup}/cpu.stat`, "utf8"))?.[1]),
    [Symbol.dispose]: () => {
      for (const pid of readFileSync(`${cgroup}/cgroup.procs`, "utf8").split("\n").filter(Boolean))
        writeFileSync(`${root}${origins.get(pid) ?? ""}/cgroup.procs`, pid);
      rmdirSync(cgroup);
    },
  };
}

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** Sends plain requests without retries, so that no client library hides an error. */
export class APILoad {
  readonly errors: string[] = [];
  requests = 0;

  private constructor(
    private readonly server: string,
    private readonly agent: Agent,
  ) {}

  static async of(lab: Lab): Promise<APILoad> {
    const { server, caData: ca, clientCertificateData: cert, clientKeyData: key } = await loadKubeconfig(lab.kubeconfig);
    return new APILoad(server, new Agent({ ca, cert, key, keepAlive: true }));
  }

  /** Creates, updates, reads and deletes a ConfigMap. */
  async cycleConfigMap(name: string): Promise<void> {
    const path = "/api/v1/namespaces/default/configmaps";
    const created = await this.send("POST", path, { metadata: { name } });
    if (created === undefined) return;
    await this.send("PUT", `${path}/${name}`, { ...JSON.parse(created), data: { changed: "yes" } });
    await this.send("GET", `${path}/${name}`);
    await this.send("DELETE", `${path}/${name}`);
  }

  /** Creates a CRD, requests the OpenAPI documents as kubectl does, and deletes the CRD. */
  async cycleDefinition(plural: string): Promise<void> {
    const fields = Array.from({ length: 200 }, (_, number) => [`field${number}`, { type: "string", description: "A field. ".repeat(20) }]);
    const schema = {
      openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties: Object.fromEntries(fields) } } },
    };
    const name = `${plural}.load.example.com`;
    const names = { plural, kind: `Kind${plural}` };
    const versions = [{ name: "v1", served: true, storage: true, schema }];
    await this.send("POST", definitions, { metadata: { name }, spec: { group: "load.example.com", scope: "Namespaced", names, versions } });
    await this.send("GET", "/openapi/v3");
    await this.send("GET", "/openapi/v2", undefined, "application/com.github.proto-openapi.spec.v2@v1.0+protobuf");
    await this.send("DELETE", `${definitions}/${name}`);
  }

  /** Returns the body of a successful response. Anything else is added to `errors`. */
  async send(method: string, path: string, body?: object, accept = "application/json"): Promise<string | undefined> {
    this.requests += 1;
    const headers = { accept, "content-type": "application/json", ...(accept !== "application/json" && { "accept-encoding": "gzip" }) };
    try {
      const sent = request(this.server + path, { method, headers, agent: this.agent });
      const { code, text } = await fetchText(sent, Number.POSITIVE_INFINITY, body && JSON.stringify(body));
      if (code >= 300) throw new Error(`${code} ${text}`);
      return text;
    } catch (error) {
      this.errors.push(`${method} ${path}: ${(error as Error).message}`);
      return undefined;
    }
  }

  [Symbol.dispose](): void {
    this.agent.destroy();
  }
}

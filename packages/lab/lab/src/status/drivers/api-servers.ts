// Observes what depends on an API server's own flags and network: admission, permissions and whether stored objects can be read.
//
// Owns:  a client for each of several API servers, for as long as that server is ready.
// S1. With several, each is asked directly. The result must not depend on the one that the load balancer chose.
import { getOrInsert } from "@lenj/base";
import { type ApiClient, createApiClient, resources } from "@lenj/client";
import type { AdminCredentials } from "../../state/drivers/admin-credentials.js";
import { apiserverPorts } from "../../topology/addresses.js";
import type { Component } from "../component-flags.js";
import { type Finding, mergeFindings } from "../findings.js";
import { lastError } from "../log-errors.js";
import { usesEndpointSliceAccount } from "../pod-obstacles.js";
import { AdmissionObserver, bindPods, createEndpointSlices, watchPermissionsOf } from "./pod-admission.js";
import { type Connect, probeHealth } from "./probes.js";

export interface ApiServerView {
  /** Those of a node are named "NODE/kubelet" and "NODE/proxy". Leave out nodes that are powered off. */
  readonly components: readonly Component[];
  readonly connect: Connect;
  /** For requests to a single API server. Only a lab with several needs it. */
  readonly readCredentials?: () => AdminCredentials;
  /** The end of what the component has logged since it was last started. */
  readLog(component: string): string | Promise<string>;
}

export class ApiServerObserver {
  readonly #shared: RequestObserver;
  readonly #replicas = new Map<string, { readonly startedAtMs: number | undefined; readonly observer: Promise<RequestObserver> }>();

  constructor(
    client: ApiClient,
    private readonly timeoutMs: () => number,
  ) {
    this.#shared = new RequestObserver(client, timeoutMs);
  }

  async observe(view: ApiServerView): Promise<Finding[]> {
    const { components, readCredentials } = view;
    const servers = components.filter(({ kind }) => kind === "apiserver");
    if (servers.length < 2 || readCredentials === undefined) return this.#shared.observe(view);
    const replicas = await Promise.all(servers.map((server) => this.#observeReplica(view, server, readCredentials)));
    const byServer = new Map(replicas.flatMap(({ readiness, findings }) => (findings ? [[readiness.subject, findings] as const] : [])));
    return [
      ...replicas.map(({ readiness }) => readiness),
      ...(byServer.size > 0 ? mergeFindings(byServer) : await this.#shared.observe(view)),
    ];
  }

  /** The load balancer hides an API server that is not ready, as long as another one is. Such a server has no other findings. */
  async #observeReplica(
    view: ApiServerView,
    { name, address, startedAtMs }: Component,
    readCredentials: () => AdminCredentials,
  ): Promise<{ readiness: Finding; findings?: Finding[] }> {
    const port = apiserverPorts.rest;
    const code = startedAtMs && (await probeHealth(view.connect, { address, port }, "/readyz", readCredentials, this.timeoutMs()));
    const problem = `${name} is not ready: it ${code === undefined ? "does not respond to" : "fails"} its readiness check, which includes the store`;
    const readiness = { type: "APIServer", subject: name, isOptional: true, problem: code === 200 ? undefined : problem };
    const known = this.#replicas.get(name);
    // Its connection may be dead without knowing it.
    if (known !== undefined && (code !== 200 || known.startedAtMs !== startedAtMs)) {
      this.#replicas.delete(name);
      known.observer.then(({ client }) => client.close()).catch(() => {});
    }
    if (code !== 200) return { readiness };
    const { observer } = getOrInsert(this.#replicas, name, () => ({ startedAtMs, observer: this.#connect(address, readCredentials()) }));
    return { readiness, findings: await (await observer).observe(view) };
  }

  async #connect(address: string, { ca, cert, key }: AdminCredentials): Promise<RequestObserver> {
    const credentials = { caData: String(ca), clientCertificateData: String(cert), clientKeyData: String(key) };
    const client = await createApiClient({ server: `https://${address}:${apiserverPorts.rest}`, namespace: "default", ...credentials });
    return new RequestObserver(client, this.timeoutMs);
  }
}

/** Through one client. */
class RequestObserver {
  readonly #admission: AdmissionObserver;

  constructor(
    readonly client: ApiClient,
    private readonly timeoutMs: () => number,
  ) {
    this.#admission = new AdmissionObserver(client, timeoutMs);
  }

  /** A joined node has no control plane, and so no findings. */
  async observe(view: ApiServerView): Promise<Finding[]> {
    const kinds = view.components.map(({ kind }) => kind);
    const findings = await Promise.all([
      kinds.includes("scheduler") ? this.#observeWrites(view) : [],
      kinds.includes("controller-manager") ? this.#observeStoredObjects() : [],
    ]);
    return findings.flat();
  }

  async #observeWrites(view: ApiServerView): Promise<Finding[]> {
    const { components } = view;
    const manager = components.find(({ kind }) => kind === "controller-manager");
    const watches = watchPermissionsOf(components.map(({ kind }) => kind)).map(async (permission) => ({
      type: "Permission",
      subject: `${permission.user} ${permission.action}`,
      problem: await this.#admission.observePermission(permission),
    }));
    const [binding, admission, endpoints] = await Promise.all([
      this.#admission.observePermission(bindPods),
      this.#observeAdmission(view),
      manager !== undefined && usesEndpointSliceAccount(manager) ? this.#admission.observePermission(createEndpointSlices) : undefined,
    ]);
    return [
      { type: "Scheduler", subject: bindPods.user, problem: binding },
      { type: "Controllers", subject: createEndpointSlices.user, problem: endpoints },
      admission,
      ...(await Promise.all(watches)),
    ];
  }

  /** A denial of Lenj's own request is a warning, until the scheduler is denied too. */
  async #observeAdmission(view: ApiServerView): Promise<Finding> {
    const { text, isDenial = false } = (await this.#admission.observeWrites()) ?? {};
    const scheduler = isDenial ? view.components.find(({ kind }) => kind === "scheduler") : undefined;
    const failure = scheduler && lastError(await view.readLog(scheduler.name))?.text;
    const isConfirmed = failure !== undefined && /bind.* denied /i.test(failure) && text?.includes(" bound ") === true;
    const problem = isConfirmed ? `the scheduler cannot bind pods: ${failure}` : text;
    return { type: "Admission", subject: "lab", problem, ...(isDenial && !isConfirmed && { isOptional: true }) };
  }

  /** These are the resources that users encrypt. */
  async #observeStoredObjects(): Promise<Finding[]> {
    const options = { limit: 1, signal: AbortSignal.timeout(this.timeoutMs()) };
    const lists = await Promise.allSettled([resources.secrets, resources.configMaps].map((one) => this.client.list<object>(one, options)));
    const [found] = lists.flatMap(
      (list) => (list.status === "rejected" && /cannot read the stored object.*/.exec(String(list.reason))) || [],
    );
    // Other conditions report an api-server that does not respond.
    if (found === undefined && lists.some(({ status }) => status === "rejected")) return [];
    const advice = "Restart with the --encryption-provider-config that wrote it, or delete it with `etcdctl del` (see `lenj env`)";
    return [{ type: "Storage", subject: "lab", problem: found && `the api-server ${found}. ${advice}` }];
  }
}

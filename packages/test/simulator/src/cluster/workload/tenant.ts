// Somebody who runs apps in a namespace: makes them, scales them, rolls them out, and takes them away.
//
// T1. `wanted` is what the tenant wants as soon as it begins to ask for it; it asks until the api-server says that it is so.
import { delay, type LogFields } from "@lenj/base";
import { resources } from "@lenj/client";
import type { Environment } from "../environment/environment.js";
import { type App, type AppKind, appKinds, companionResources, companionsOf, manifestOf, quotaOf, resourceOf } from "./manifests.js";
import { User } from "./user.js";

const kindOf = (name: string): AppKind => appKinds.find((kind) => name.startsWith(kind.toLowerCase())) ?? "Deployment";

/** What says something about it. */
const told = ({ namespace: _, name: __, ...app }: Partial<App> = {}): LogFields =>
  Object.fromEntries(Object.entries(app).filter(([, value]) => value !== false && value !== 0));

export class Tenant {
  readonly namespace: string;
  /** Undefined: it shall not be there. */
  readonly wanted = new Map<string, App | undefined>();
  readonly #user: User;
  #isStopped = false;
  #isSettled = false;

  constructor(
    readonly env: Environment,
    readonly number: number,
    /** For one app with its surge. */
    readonly podsMax: number,
  ) {
    this.namespace = `tenant-${number}`;
    this.#user = new User(env, this.namespace);
  }

  /** Everything that it wants is acknowledged. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  async run(): Promise<void> {
    const { loop, options } = this.env;
    await this.#user.put(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata: { name: this.namespace } });
    if (options.hasQuotas) await this.#user.put(resources.resourceQuotas, quotaOf(this.namespace, this.#podsAllowed()));
    const names = Array.from({ length: options.appsPerTenant }, (_, number) => `${loop.pick(options.kinds).toLowerCase()}-${number}`);
    while (!this.#isStopped) {
      await this.#change(loop.pick(names));
      await delay(this.#user.clock, loop.between(1, 2 * options.thinkMs));
    }
    // What was asked for before may have been carried out after what was asked for later.
    for (const name of this.wanted.keys()) await this.#ask(name);
    this.#isSettled = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #change(name: string): Promise<void> {
    const { loop } = this.env;
    const app = this.wanted.get(name);
    const next = app === undefined ? this.#newApp(name) : this.#changed(app);
    this.wanted.set(name, next);
    this.env.chronicle.note(this.namespace, `wants ${this.namespace}/${name}${next === undefined ? " gone" : ""}`, told(next));
    loop.trace(`${this.namespace} ${name}`);
    await this.#ask(name);
  }

  /** All apps with their surge, and a pod a node for each DaemonSet; those that are going count, too. */
  #podsAllowed(): number {
    const { appsPerTenant, nodes } = this.env.options;
    return appsPerTenant * Math.max(this.podsMax, nodes) + 1;
  }

  #newApp(name: string): App {
    const { loop } = this.env;
    const kind = kindOf(name);
    const surge = loop.random.below(3);
    return {
      namespace: this.namespace,
      name,
      kind,
      replicas: loop.between(1, Math.max(1, this.podsMax - surge)),
      version: 1,
      surge,
      unavailable: surge === 0 ? loop.between(1, 2) : loop.random.below(3),
      minReadySeconds: loop.pick([0, 0, 5]),
      isAutoscaled: kind === "Deployment" && loop.chance(250),
      hasBudget: (kind === "Deployment" || kind === "StatefulSet") && loop.chance(500),
      hasClaims: kind === "StatefulSet" && loop.chance(500),
      isIndexed: loop.chance(500),
      retries: loop.pick([1, 1_000]),
      keptSeconds: loop.pick([undefined, 10]),
      concurrencyPolicy: loop.pick(["Allow", "Forbid", "Replace"]),
      ...this.env.options.traits,
    };
  }

  #changed(app: App): App | undefined {
    const { loop } = this.env;
    const change = loop.random.below(10);
    // Of a Job hardly anything can be changed.
    if (change === 0 || app.kind === "Job") return undefined;
    const least = app.isAutoscaled ? 1 : 0;
    if (change <= 4 && app.kind !== "DaemonSet" && app.kind !== "CronJob")
      return { ...app, replicas: loop.between(least, Math.max(1, this.podsMax - app.surge)) };
    return { ...app, version: loop.random.below(4) === 0 ? Math.max(1, app.version - 1) : app.version + 1 };
  }

  async #ask(name: string): Promise<void> {
    const app = this.wanted.get(name);
    const { namespace } = this;
    if (app === undefined) {
      for (const resource of [resourceOf[kindOf(name)], ...companionResources]) await this.#user.remove(resource, { namespace, name });
      return;
    }
    this.env.work.set(`${namespace}/${name}`, app.replicas);
    await this.#user.put(resourceOf[app.kind], manifestOf(app));
    for (const [resource, object] of companionsOf(app)) await this.#user.put(resource, object);
  }
}

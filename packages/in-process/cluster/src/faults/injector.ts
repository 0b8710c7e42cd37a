// The faults of the shared model that an in-process cluster supports: their targets, how to inject them and how to clear them.
//
// I1. At most one fault per setting (`settingOf`) is active; a newer one replaces it, with its duration.
import type { Clock, Timer } from "@lenj/base";
import {
  type ApiFaultRule,
  durationMsMax,
  type Fault,
  type FaultType,
  faultDescriptors,
  faultTypes,
  isApiFault,
  isLasting,
  qualifyTarget,
  ruleOf,
  settingOf,
  toFault,
  withDuration,
} from "@lenj/faults";
import type { Component } from "./component.js";
import type { Host } from "./host.js";
import type { Partition } from "./network.js";

export interface NodeHost extends Host {
  readonly node: { powerOff(): void; powerOn(): void };
}

export interface InjectorPorts {
  readonly clock: Clock;
  /** The api-server is the first. */
  readonly components: readonly Component[];
  /** The autoscaler changes this list. */
  readonly nodes: readonly NodeHost[];
  readonly partition: (partitions: readonly Partition[]) => void;
  readonly countHits: (of: ApiFaultRule | Partition) => number;
  readonly setApiFaults: (rules: readonly ApiFaultRule[]) => void;
}

interface Active {
  readonly fault: Fault;
  readonly host: Host;
  readonly timer: Timer | undefined;
  readonly revision: number;
}

const qualified = (fault: Fault): Fault => ({ ...fault, target: qualifyTarget(fault.target) });

interface Handler<T extends FaultType, Target extends Host = Host> {
  /** By the name that a fault gives as its target. */
  targets(): ReadonlyMap<string, Target>;
  /** Why this particular fault is not supported. */
  refusal?(fault: Fault<T>): string | false;
  inject(target: Target, fault: Fault<T>): void | Promise<void>;
  clear?(target: Target): void | Promise<void>;
}

export class FaultInjector {
  readonly #active = new Map<string, Active>();
  readonly #handlers: { readonly [T in FaultType]?: Handler<T> };

  constructor(readonly ports: InjectorPorts) {
    const named = <T extends Host>(hosts: readonly T[], suffix = ""): Map<string, T> =>
      new Map(hosts.map((host) => [host.name + suffix, host]));
    const components = (): Map<string, Component> => named(ports.components);
    const hosts = (): Map<string, Host> => named([...ports.components, ...ports.nodes]);
    const withKubelets = (others: readonly Host[]): Map<string, Host> =>
      new Map([...named(others), ...named<Host>(ports.nodes, "/kubelet")]);
    const partition = (): void => ports.partition(this.list().filter((fault) => fault.type === "partition"));
    this.#handlers = {
      kill: {
        targets: components,
        refusal: ({ signal = "SIGKILL" }) => signal !== "SIGKILL" && `signal ${signal}: its components are not processes`,
        inject: (component: Component, { hold = false }) => component.kill({ hold }),
        clear: (component: Component) => component.start(),
      },
      pause: {
        targets: hosts,
        refusal: ({ target }) => this.#isDown(target) && `pausing ${target} while it is down`,
        inject: ({ process }) => process.pause(),
        clear: ({ process }) => process.resume(),
      },
      restart: {
        targets: components,
        inject: (component: Component) => {
          component.kill({ hold: true });
          return component.start();
        },
      },
      "power-off": {
        targets: () => named(ports.nodes),
        refusal: ({ graceful = false }) => graceful && "a graceful power-off",
        inject: ({ node, process }: NodeHost) => {
          node.powerOff();
          process.resume();
        },
        clear: ({ node }: NodeHost) => node.powerOn(),
      },
      partition: { targets: hosts, inject: partition, clear: partition },
      delay: {
        targets: hosts,
        inject: (host, { delayMs }) => void (host.delayMs = delayMs),
        clear: (host) => void (host.delayMs = 0),
      },
      "clock-skew": {
        targets: () => withKubelets(ports.components),
        inject: (host, { skewMs }) => void (host.skewMs = skewMs),
        clear: (host) => void (host.skewMs = 0),
      },
      throttle: {
        targets: () => withKubelets(ports.components.slice(1)),
        inject: (host) => void (host.isThrottled = true),
        clear: (host) => void (host.isThrottled = false),
      },
    };
  }

  /** The supported faults, each with the targets that it accepts now. */
  targets(): Partial<Record<FaultType, string[]>> {
    return Object.fromEntries(Object.entries(this.#handlers).map(([type, handler]) => [type, [...handler.targets().keys()]]));
  }

  list(): Fault[] {
    const hosts = new Set<Host>([...this.ports.components, ...this.ports.nodes]);
    return [...this.#active.values()].flatMap(({ fault, host }) => (hosts.has(host) ? [fault] : []));
  }

  /** A counter that grows with the hits of an active fault. It may start above zero, and begin again. */
  countHits(given: Fault): number | undefined {
    const active = this.#active.get(settingOf(qualified(given)));
    if (active === undefined) return undefined;
    const { fault, host, revision } = active;
    const { type } = fault;
    if (isApiFault(fault)) return this.ports.countHits(ruleOf(fault, revision));
    if (fault.type === "partition") return this.ports.countHits(fault);
    return type === "delay" || type === "throttle" ? host.hits[type] : undefined;
  }

  /** Throws Error if the fault is invalid or not supported. */
  check(given: Fault, durationMs?: number): { readonly fault: Fault; readonly handler: Handler<FaultType>; readonly host: Host } {
    const fault = qualified(toFault(durationMs === undefined ? given : withDuration(given)));
    if (durationMs !== undefined && !(durationMs > 0 && durationMs <= durationMsMax))
      throw new Error("The duration of a fault must be above 0 and at most 576h");
    if (durationMs !== undefined && !isLasting(fault)) throw new Error(`A ${fault.type} ends by itself, so it cannot have a duration`);
    const handler = this.#handlerOf(fault);
    const refusal = handler.refusal?.(fault);
    if (refusal) throw new Error(`The in-process cluster does not support ${refusal}`);
    const targets = handler.targets();
    const find = (name: string): Host => {
      const host = targets.get(name);
      if (host !== undefined) return host;
      throw new Error(`Cannot inject ${fault.type} into ${JSON.stringify(name)}: must be one of ${[...targets.keys()].join(", ")}`);
    };
    if (fault.type === "partition" && fault.from !== undefined) find(fault.from);
    return { fault, handler, host: find(fault.target) };
  }

  /** The fault is in effect when this returns. The promise of a restart resolves when the component runs again. `revision` is the store's. */
  inject(given: Fault, durationMs?: number, revision = 0): void | Promise<void> {
    const { fault, handler, host } = this.check(given, durationMs);
    this.#forget(fault);
    if (faultDescriptors[fault.type].terminates)
      for (const type of ["kill", "pause"] as const) this.#forget({ type, target: fault.target });
    // A component that cannot start reports that through its `failed`.
    const expire = (): void => void Promise.resolve(this.clear(fault)).catch(() => {});
    const timer = durationMs === undefined ? undefined : this.ports.clock.after(durationMs, expire);
    if (isLasting(fault)) this.#active.set(settingOf(fault), { fault, host, timer, revision });
    return handler.inject(host, fault);
  }

  /** Does nothing if no fault of that setting is active. An API fault that matches none exactly ends those of its type and target. */
  clear(given: Fault): void | Promise<void> {
    const fault = qualified(given);
    if (isApiFault(fault) && !this.#active.has(settingOf(fault)))
      for (const other of this.list()) if (other.type === fault.type && other.target === fault.target) void this.clear(other);
    const host = this.#active.get(settingOf(fault))?.host;
    const isListed = this.list().some((active) => settingOf(active) === settingOf(fault));
    this.#forget(fault);
    return host !== undefined && isListed ? this.#handlerOf(fault).clear?.(host) : undefined;
  }

  /** Ends the faults that could block a shutdown, and starts nothing. */
  close(): void {
    for (const { fault } of [...this.#active.values()]) {
      if (faultDescriptors[fault.type].terminates) this.#forget(fault);
      else void this.clear(fault);
    }
  }

  #forget(fault: Fault): void {
    this.#active.get(settingOf(fault))?.timer?.cancel();
    this.#active.delete(settingOf(fault));
  }

  #isDown(target: string): boolean {
    const state = this.ports.components.find(({ name }) => name === target)?.status.state;
    return state === "held" || state === "backoff" || this.#active.has(settingOf({ type: "power-off", target }));
  }

  #apiHandlerOf(target: string): Handler<FaultType> {
    const publish = (): void =>
      this.ports.setApiFaults(
        [...this.#active.values()].flatMap(({ fault, revision }) => (isApiFault(fault) ? [ruleOf(fault, revision)] : [])),
      );
    return { targets: () => new Map([[target, this.ports.components[0] as Host]]), inject: publish, clear: publish };
  }

  #handlerOf(fault: Fault): Handler<FaultType> {
    const { type, target } = fault;
    if (isApiFault(fault)) return this.#apiHandlerOf(target);
    if (faultDescriptors[type].target === "service account")
      throw new Error(`Cannot inject ${type} into ${JSON.stringify(target)}: must be serviceaccount/[NAMESPACE/]NAME`);
    const handler = this.#handlers[type] as Handler<FaultType> | undefined;
    if (handler !== undefined) return handler;
    const supported = faultTypes.filter((one) => one in this.#handlers).join(", ");
    throw new Error(`The in-process cluster does not support the ${type} fault. It supports ${supported}.`);
  }
}

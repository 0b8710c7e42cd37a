// What a component's flags say about where and how it can be observed. Pure.
import { parseClockSpeed } from "@lenj/base";

/** A component as it was last started. */
export interface Component {
  /** As `lenj status` names it. */
  readonly name: string;
  readonly kind: string;
  readonly args: readonly string[];
  /** On the lab's network. */
  readonly address: string;
  /** By the host's clock. Undefined while it is not running, or is paused. */
  readonly startedAtMs: number | undefined;
}

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** Every value of a flag, in order. A flag without a value is "true". */
function valuesOf({ args }: Pick<Component, "args">, flag: string): string[] {
  return args.flatMap((arg) => (arg === `--${flag}` ? "true" : arg.startsWith(`--${flag}=`) ? arg.slice(flag.length + 3) : []));
}

export const flagValue = (component: Pick<Component, "args">, flag: string): string | undefined => valuesOf(component, flag).at(-1);

/** The Lease that a scheduler or controller manager holds while it works. */
export const leaseOf = (component: Component): { namespace: string; name: string } => ({
  namespace: flagValue(component, "leader-elect-resource-namespace") ?? "kube-system",
  name: flagValue(component, "leader-elect-resource-name") ?? `kube-${component.kind}`,
});

/** As upstream, a replica that waits for its Lease passes a plain /readyz. */
export const readinessPath = "/readyz?include=leader";

/** Undefined if the component serves no health checks on the lab's network. */
export function healthEndpointOf(component: Component): Endpoint | undefined {
  const { kind, address } = component;
  const securePort = flagValue(component, "secure-port") ?? (kind === "scheduler" ? 10_259 : 10_257);
  const bind =
    kind === "proxy"
      ? (flagValue(component, "healthz-bind-address") ?? "0.0.0.0")
      : `${flagValue(component, "bind-address") ?? "0.0.0.0"}:${securePort}`;
  const [, host, port = "10256"] = /^(\[.*\]|[^:]*|::)(?::(\d+))?$/.exec(bind) ?? [];
  const isReachable = bind !== "" && port !== "0" && ["", "0.0.0.0", "::", "[::]", address].includes(host ?? "none");
  return isReachable ? { address, port: Number(port) } : undefined;
}

/** `names`: the controller's name and its alias. */
export function isControllerEnabled(manager: Pick<Component, "args">, names: readonly string[]): boolean {
  const selection = valuesOf(manager, "controllers").flatMap((value) => value.split(","));
  if (names.some((name) => selection.includes(`-${name}`))) return false;
  return selection.length === 0 || ["*", ...names].some((name) => selection.includes(name));
}

/** Whether the component wrote this time after it was last started. Its clock may be fast or skewed. */
export function isSinceStart(component: Component, time: string | null | undefined): boolean {
  if (!time || component.startedAtMs === undefined) return false;
  const { rate = 1, sinceMs = 0, skewMs = 0 } = parseClockSpeed(flagValue(component, "clock-speed") ?? "") ?? {};
  const startMs = sinceMs + (component.startedAtMs - sinceMs) * rate + skewMs;
  // Times in conditions have whole seconds.
  return Date.parse(time) >= (time.includes(".") ? startMs : Math.floor(startMs / 1_000) * 1_000);
}

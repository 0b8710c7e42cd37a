// The --filter of `docker ps` and `docker network ls`. Pure.
import { attempt } from "@lenj/base";
import { DockerError, daemonError, refusal } from "./command-line.js";
import { exitCodeOf, imageOf, isUp, labelsOf, type NodeIdentity, type NodeState, networkID, portsOf } from "./objects.js";

export type Filters = ReadonlyMap<string, readonly string[]>;
type Tests = Readonly<Record<string, (value: string) => boolean>>;

export function parseFilters(given: readonly string[] = []): Filters {
  const filters = new Map<string, string[]>();
  for (const text of given.filter(Boolean)) {
    const [, key, value = ""] = /^([^=]*)=(.*)$/s.exec(text)?.map((part) => part.trim()) ?? [];
    if (key === undefined)
      throw new DockerError(`invalid argument "${text}" for "-f, --filter" flag: bad format of filter (expected name=value)`, 125);
    filters.set(key.toLowerCase(), [...(filters.get(key.toLowerCase()) ?? []), value]);
  }
  return filters;
}

/** One value of each key must hold, and all of `label`. */
function passes(filters: Filters, tests: Tests): boolean {
  const results = [...filters].map(([key, values]) => {
    const test = Object.hasOwn(tests, key) ? tests[key] : undefined;
    if (test === undefined) throw daemonError(`invalid filter '${key}'`);
    return key === "label" ? values.every(test) : values.map(test).includes(true);
  });
  return !results.includes(false);
}

const matches = (pattern: string, text: string): boolean => attempt(() => RegExp(pattern).test(text)) ?? false;
const statuses = ["created", "restarting", "running", "removing", "paused", "exited", "dead"];

export function isNodeSelected(filters: Filters, node: NodeIdentity, state: NodeState, network: string): boolean {
  const hasPort = (range: string): boolean => {
    const [, first = "", last = first, protocol = "tcp"] = /^(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(range) ?? [];
    const isInRange = (port: number): boolean => port >= Number(first) && port <= Number(last);
    return Object.keys(portsOf(node)).some((port) => port.endsWith(`/${protocol}`) && isInRange(Number.parseInt(port, 10)));
  };
  const refuse = (key: string) => (): never => {
    throw refusal(`the filter ${key} for its nodes`, "Filter by name, label or status.");
  };
  return passes(filters, {
    id: (value) => node.id.startsWith(value),
    name: (value) => matches(value, node.name) || matches(value, `/${node.name}`),
    label: (value) => Object.entries(labelsOf(node)).some((pair) => [pair[0], pair.join("=")].includes(value)),
    status(value) {
      if (!statuses.includes(value)) throw daemonError(`invalid filter 'status=${value}'`);
      return value === state.status;
    },
    exited: (value) => state.status === "exited" && Number(value) === exitCodeOf(state),
    ancestor: (value) => value.replace(/^docker\.io\/|@.*/g, "") === imageOf(node),
    network: (value) => value === network || networkID.startsWith(value),
    publish: (value) => isUp(state) && hasPort(value),
    expose: (value) => isUp(state) && hasPort(value),
    volume: (value) =>
      (node.lab.config.mounts ?? []).some(({ node: only = node.name, nodePath }) => only === node.name && nodePath === value),
    health: (value) => value === "none",
    "is-task": (value) => value === "false",
    before: refuse("before"),
    since: refuse("since"),
  });
}

export const isNetworkSelected = (filters: Filters, name: string, isUsed: boolean): boolean =>
  passes(filters, {
    id: (value) => matches(value, networkID),
    name: (value) => matches(value, name),
    label: () => false,
    driver: (value) => value === "bridge",
    scope: (value) => value === "local",
    type: (value) => value === "custom",
    dangling: (value) => ["true", "1"].includes(value) !== isUsed,
  });

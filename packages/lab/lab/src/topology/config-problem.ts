// Checks the content of a lab.json, which a user may have edited. Pure.

import { isJSONObject } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { LabConfig } from "./config.js";
import { nodesMax } from "./nodes.js";
import { parseSubnets } from "./ranges.js";

type Rule = readonly [expected: string, isValid: (value: unknown) => boolean];

const integer = (min: number, max = Number.MAX_SAFE_INTEGER): Rule => [
  max === Number.MAX_SAFE_INTEGER ? `an integer of at least ${min}` : `an integer from ${min} to ${max}`,
  (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
];
const oneOf = (...choices: readonly unknown[]): Rule => [choices.join(" or "), (value) => choices.includes(value)];
const listOf = (items: string, isValid: Rule[1]): Rule => [`a list of ${items}`, (value) => Array.isArray(value) && value.every(isValid)];
const isText = (value: unknown): boolean => typeof value === "string";
const [, isPort] = integer(0, 65_535);
const quantity: Rule = ["a number that is not negative", (value) => typeof value === "number" && value >= 0];
const text: Rule = ["a string", isText];
const subnets: Rule = ["an address range", (value) => attempt(() => parseSubnets(String(value))) === value];
const object: Rule = ["an object", isJSONObject];
const objects = listOf("objects", isJSONObject);
/** Some code only asks whether such a key is there. */
const present: Rule = ["true or absent", (value) => value === true];

const rules: Readonly<Record<keyof LabConfig, Rule>> = {
  id: text,
  isGuessed: present,
  backend: oneOf("process"),
  runsOnlyExamples: present,
  nodes: integer(1, nodesMax),
  storeReplicas: integer(1),
  ports: [
    "an object with the ports apiserver and stores",
    (value) => isJSONObject(value) && isPort(value["apiserver"]) && listOf("", isPort)[1](value["stores"]),
  ],
  nodeMemoryBytes: quantity,
  nodeCPUs: quantity,
  nodeDiskBytes: quantity,
  containerRuntime: oneOf("embedded", "containerd"),
  evictionAfterSeconds: quantity,
  published: objects,
  pullThrough: oneOf(true, false),
  registryLogins: listOf("strings", isText),
  apiservers: integer(1),
  dnsReplicas: integer(1),
  fakeNodes: integer(0),
  fakeNodePrefix: text,
  nodeGroups: listOf("strings", isText),
  groupNodes: objects,
  containers: present,
  project: text,
  clock: object,
  hasIPv6: present,
  podSubnet: subnets,
  serviceSubnet: subnets,
  lacksPodNetwork: present,
  lacksServiceProxy: present,
  egress: oneOf("on", "default", "off"),
  hasEgress: present,
  usesSlirp: present,
  allowedHostPorts: objects,
  isolateNodes: present,
  hasVolatileVolumes: present,
  mounts: objects,
  components: object,
  upstream: [
    "an object with a directory, versions and binaries",
    (value) =>
      isJSONObject(value) && ["directory", "version", "etcdVersion"].every((key) => isText(value[key])) && isJSONObject(value["binaries"]),
  ],
  hasChaosMesh: present,
  kubernetesVersion: text,
  hasSystemPods: present,
  kind: object,
  isCompact: present,
  joinAddress: object,
  member: object,
};
const required = ["nodes", "storeReplicas", "ports"];

/** The first key that Lenj cannot have written. */
export function findConfigProblem(config: Readonly<Record<string, unknown>>): string | undefined {
  // The host of a joined node has no nodes or stores of its own.
  const own: Readonly<Record<string, Rule>> = "member" in config ? { ...rules, nodes: oneOf(0), storeReplicas: oneOf(0) } : rules;
  for (const key of new Set([...required, ...Object.keys(config)])) {
    if (!Object.hasOwn(own, key)) return `${JSON.stringify(key)} is not a known key`;
    const [expected, isValid] = own[key] as Rule;
    if (!isValid(config[key])) return `"${key}" is ${JSON.stringify(config[key]) ?? "missing"}, must be ${expected}`;
  }
  return undefined;
}

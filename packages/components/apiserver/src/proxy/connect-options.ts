// What a connection asks for, as the object that admission judges: kubectl exec's container and command, port-forward's ports.
// Source: k8s.io/apiserver pkg/endpoints/handlers/rest.go (ConnectResource), k8s.io/api core/v1 {PodExec,PodAttach,...}Options.
import { type GroupVersionKind, type KubernetesObject, newBadRequest, queryBoolean } from "@lenj/apimachinery";

type ReadField = (query: URLSearchParams, name: string) => unknown;

const text: ReadField = (query, name) => query.get(name) || undefined;
const texts: ReadField = (query, name) => query.getAll(name);
const numbers: ReadField = (query, name) => query.getAll(name).flatMap((list) => list.split(",").map(parsePort));
const flag: ReadField = (query, name) => queryBoolean(query, name) || undefined;

const streams = { stdin: flag, stdout: flag, stderr: flag, tty: flag, container: text };
const path = { path: text };
const fieldsOfKind: Readonly<Record<string, Readonly<Record<string, ReadField>>>> = {
  PodExecOptions: { ...streams, command: texts },
  PodAttachOptions: streams,
  PodPortForwardOptions: { ports: numbers },
  PodProxyOptions: path,
  ServiceProxyOptions: path,
  NodeProxyOptions: path,
};

function parsePort(port: string): number {
  if (/^\d+$/.test(port) && Number(port) <= 0xffff) return Number(port);
  const why = /^\d+$/.test(port) ? "value out of range" : "invalid syntax";
  throw newBadRequest(`cannot convert to []int32: strconv.ParseUint: parsing ${JSON.stringify(port)}: ${why}`);
}

export function connectOptions({ group, version, kind }: GroupVersionKind, query: URLSearchParams): KubernetesObject {
  const fields = Object.entries(fieldsOfKind[kind] ?? {}).map(([name, read]) => [name, read(query, name)] as const);
  return {
    apiVersion: group === "" ? version : `${group}/${version}`,
    kind,
    ...Object.fromEntries(fields.filter(([, value]) => value !== undefined)),
  };
}

// Subresources that other servers answer: logs, exec, attach and port-forward by kubelets; proxy by pods, services and nodes.
// Source: pkg/registry/core/{pod,node,service}/rest.
import { newBadRequest, newGenericServerResponse, newNotFound, newPlainError, queryBoolean } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { serveScriptedExec } from "#network";
import type { ObjectReader } from "../auth/ports.js";
import { isGlobalUnicast } from "../core/ip-range.js";
import { admitWrite } from "../handlers/admit.js";
import { getObject } from "../handlers/get.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import { endpointOf } from "../resources/served-resources.js";
import { connectOptions } from "./connect-options.js";
import { execPath, hostOf, kubeletOf, logPath, portForwardPath } from "./kubelet-location.js";
import { validateLogOptions } from "./log-options.js";
import { type ProxiedPath, splitProxiedPath } from "./proxied-path.js";
import { bearerProtocolPrefix, forwardedHeaders, type Relay, type RelayTarget } from "./relay.js";
import type { ExecScript } from "./scripted-exec.js";
import { podOfService } from "./service-location.js";

export interface KubeletAccess {
  readonly preferredAddressTypes: readonly string[];
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** Kubelets' certificates are not checked without it. */
  readonly ca: string | undefined;
  readonly connectTimeoutMs: number;
  /** Serves exec in place of the kubelets. */
  readonly exec?: ExecScript | undefined;
}

export type ProxyHandler = (request: ResourceRequest) => Promise<void>;

/** By `<group>/<resource>/<subresource>`. */
export function createProxies(reader: ObjectReader, kubelets: KubeletAccess, relay: Relay): ReadonlyMap<string, ProxyHandler> {
  const kubeletTarget = (nodeName: string, path: string, asked = "pods"): RelayTarget => {
    const node = reader.get<corev1.Node>({ group: "", resource: "nodes" }, undefined, nodeName);
    // Upstream names the resource of the request, although it is the node that is missing.
    if (node === undefined) throw newNotFound({ group: "", resource: asked }, nodeName);
    const { host, port } = kubeletOf(node, kubelets.preferredAddressTypes);
    const { cert, key, ca, connectTimeoutMs } = kubelets;
    return { scheme: "https", host, port, path, tls: { cert, key, ca, isVerified: ca !== undefined }, connectTimeoutMs };
  };
  const ofPod =
    (makePath: (pod: corev1.Pod, query: URLSearchParams) => string, script?: ExecScript): ProxyHandler =>
    async (resource) => {
      await admitConnection(resource);
      const pod = await readPod(resource);
      const path = makePath(pod, resource.exchange.query);
      const node = hostOf(pod);
      const { query, upgrade } = resource.exchange;
      const peer = script ?? kubeletTarget(node, path);
      if (upgrade === undefined) throw newBadRequest("Upgrade request required");
      await (typeof peer === "function" ? serveScriptedExec(peer, pod, query, upgrade) : connect(relay, resource, peer));
    };
  return new Map<string, ProxyHandler>([
    ["/pods/exec", ofPod((pod, query) => execPath(pod, "exec", query), kubelets.exec)],
    ["/pods/attach", ofPod((pod, query) => execPath(pod, "attach", query))],
    ["/pods/portforward", ofPod(portForwardPath)],
    [
      "/pods/log",
      async (resource) => {
        const { call, exchange } = resource;
        validateLogOptions(exchange.query, call.name);
        const pod = await readPod(resource);
        const path = logPath(pod, exchange.query);
        // A pod that has not been placed has said nothing yet.
        if (!pod.spec?.nodeName) return exchange.send(200, { "content-type": "text/plain" }, "");
        const refusal = (code: number, body: string): Error =>
          code === 400
            ? newBadRequest(body)
            : newGenericServerResponse({
                code,
                verb: "GET",
                resource: { group: "", resource: "pods/log" },
                name: call.name,
                serverMessage: body.trim(),
                retryAfterSeconds: 0,
                unexpected: true,
              });
        const target = kubeletTarget(pod.spec.nodeName, path);
        const isVerified = target.tls?.isVerified === true && !queryBoolean(exchange.query, "insecureSkipTLSVerifyBackend");
        const unreachable = ({ host, port }: RelayTarget, why: string): Error =>
          newPlainError(`Get "https://${host}:${port}${path}": ${why}`);
        await relay.request(exchange, { ...target, tls: { ...target.tls, isVerified } }, { signal: call.signal, refusal, unreachable });
      },
    ],
    [
      "/nodes/proxy",
      async (resource) => {
        await admitConnection(resource);
        const { scheme, name, port } = splitName(resource.call.name, "https");
        if (await redirected(resource)) return;
        const target = kubeletTarget(name, restOf(resource), "nodes");
        const addresses = await relay.resolveHost(target.host);
        if (!addresses.every(isGlobalUnicast)) throw newBadRequest("address not allowed");
        await connect(relay, resource, { ...target, scheme, port: port === "" ? target.port : Number(port) });
      },
    ],
    [
      "/pods/proxy",
      async (resource) => {
        await admitConnection(resource);
        const { scheme, name, port } = splitName(resource.call.name);
        if (await redirected(resource)) return;
        const pod = await readPod({ ...resource, call: { ...resource.call, name } });
        const host = pod.status?.podIP ?? "";
        const number = port === "" ? (pod.spec?.containers?.[0]?.ports?.[0]?.containerPort ?? 80) : portOfPod(pod, port);
        await connect(relay, resource, directTarget({ scheme, host, port: number }, resource, kubelets));
      },
    ],
    [
      "/services/proxy",
      async (resource) => {
        await admitConnection(resource);
        const { scheme, name, port } = splitName(resource.call.name);
        if (await redirected(resource)) return;
        const { host, port: number } = podOfService(reader, resource.call.namespace, name, port);
        await connect(relay, resource, directTarget({ scheme, host, port: number }, resource, kubelets));
      },
    ],
  ]);
}

async function readPod({ context, call }: ResourceRequest): Promise<corev1.Pod> {
  const endpoint = endpointOf(call.endpoint.resource);
  return (await getObject(context, { ...call, endpoint })).object as corev1.Pod;
}

/** Comes first, also for a target that does not exist. */
async function admitConnection(resource: ResourceRequest): Promise<void> {
  const { context, call, exchange } = resource;
  const { subresource, declaration } = call.endpoint;
  const proxied = subresource?.name === "proxy" ? pathOf(resource) : undefined;
  const asked = new URLSearchParams(exchange.query);
  if (proxied !== undefined) asked.set("path", proxied.rest);
  const object = connectOptions(subresource?.gvk ?? declaration.gvk, asked);
  const connection = { operation: "CONNECT", object, oldObject: undefined, dryRun: false } as const;
  await (await admitWrite(context, call, connection)).validate();
}

async function connect(relay: Relay, resource: ResourceRequest, target: RelayTarget): Promise<void> {
  const { call, exchange } = resource;
  const proxied = call.endpoint.subresource?.name === "proxy" ? pathOf(resource) : undefined;
  if (exchange.upgrade === undefined)
    return relay.request(exchange, target, { signal: call.signal, ...(proxied !== undefined && { pagePrefix: proxied.prefix }) });
  const headers = forwardedHeaders(exchange.headers(), exchange.remoteAddress);
  const protocols = headers["sec-websocket-protocol"];
  // The token that browsers send as a protocol was for this server.
  if (typeof protocols === "string")
    headers["sec-websocket-protocol"] = protocols
      .split(",")
      .map((part) => part.trim())
      .filter((part) => !part.startsWith(bearerProtocolPrefix))
      .join(", ");
  await relay.upgrade(exchange.upgrade, target, headers);
}

/** `[scheme:]name[:port]`. */
function splitName(text: string, byDefault: "http" | "https" = "http"): { scheme: "http" | "https"; name: string; port: string } {
  const parts = text.split(":");
  if (parts.length === 1) return { scheme: byDefault, name: text, port: "" };
  if (parts.length === 2) return { scheme: byDefault, name: parts[0] as string, port: parts[1] as string };
  const [scheme, name, port] = parts as [string, string, string];
  if (parts.length !== 3 || (scheme !== "http" && scheme !== "https" && scheme !== ""))
    throw newBadRequest(`invalid request ${JSON.stringify(text)}`);
  return { scheme: scheme === "" ? byDefault : scheme, name, port };
}

function pathOf({ exchange, call }: ResourceRequest): ProxiedPath {
  return splitProxiedPath(exchange.path, call.name);
}

/** What the server behind is asked for, with the query. */
function restOf(resource: ResourceRequest): string {
  return `${pathOf(resource).rest || "/"}${resource.exchange.rawQuery}`;
}

/** Relative links of the page behind the proxy need the slash. */
async function redirected(resource: ResourceRequest): Promise<boolean> {
  const { exchange } = resource;
  if (pathOf(resource).rest !== "" || (exchange.method !== "GET" && exchange.method !== "HEAD")) return false;
  await exchange.send(301, { location: `${exchange.path}/${exchange.rawQuery}` }, "");
  return true;
}

function directTarget(
  address: { scheme: "http" | "https"; host: string; port: number },
  resource: ResourceRequest,
  kubelets: KubeletAccess,
): RelayTarget {
  // The proxy must not become a way to this host's own services.
  if (!isGlobalUnicast(address.host)) throw newBadRequest("address not allowed");
  return { ...address, path: restOf(resource), tls: { isVerified: false }, connectTimeoutMs: kubelets.connectTimeoutMs };
}

function portOfPod(pod: corev1.Pod, port: string): number {
  if (/^\d+$/.test(port)) return Number(port);
  const named = (pod.spec?.containers ?? []).flatMap((container) => container.ports ?? []).find(({ name }) => name === port);
  if (named?.containerPort === undefined) throw newBadRequest(`invalid port ${JSON.stringify(port)}`);
  return named.containerPort;
}

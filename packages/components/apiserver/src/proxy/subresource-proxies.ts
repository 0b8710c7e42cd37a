// Subresources that other servers answer: logs, exec, attach and port-forward by kubelets; proxy by pods, services and nodes.
// Source: pkg/registry/core/{pod,node,service}/rest.
import {
  newBadRequest,
  newGenericServerResponse,
  newInternalError,
  newNotFound,
  newPlainError,
  newServiceUnavailable,
  queryBoolean,
} from "@lenj/apimachinery";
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
      // A WebSocket opens with GET, but what runs over it is as powerful as POST.
      if (resource.call.verb !== "create" && resource.context.isGateOn("AuthorizePodWebsocketUpgradeCreatePermission"))
        await resource.call.authorize?.("create");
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
        if (!pod.spec?.nodeName) return exchange.send(204, {}, "");
        const refusal = (code: number, body: string): Error =>
          code === 400
            ? newBadRequest(body)
            : code === 500
              ? newInternalError(new Error(body))
              : newGenericServerResponse({
                  code,
                  verb: "",
                  resource: { group: "", resource: "pods/log" },
                  name: call.name,
                  serverMessage: body,
                  retryAfterSeconds: 0,
                  unexpected: false,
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
        const { scheme, name, port } = splitName(resource.call.name, "node");
        const target = kubeletTarget(name, restOf(resource), "nodes");
        const addresses = await relay.resolveHost(target.host);
        if (!addresses.every(isGlobalUnicast)) throw newBadRequest("address not allowed");
        // Only the kubelet is shown this server's client certificate.
        const isKubelet = port === "" || port === String(target.port);
        await connect(
          relay,
          resource,
          isKubelet ? target : { ...target, scheme, port: portNumber(target.host, port), tls: { isVerified: false } },
        );
      },
    ],
    [
      "/pods/proxy",
      async (resource) => {
        await admitConnection(resource);
        const { scheme, name, port } = splitName(resource.call.name, "pod");
        const pod = await readPod({ ...resource, call: { ...resource.call, name } });
        const host = pod.status?.podIP ?? "";
        const [first] = (pod.spec?.containers ?? []).flatMap(({ ports }) => ports ?? []);
        const number = port === "" ? (first?.containerPort ?? (scheme === "https" ? 443 : 80)) : portNumber(host, port);
        await connect(relay, resource, directTarget({ scheme, host, port: number }, resource, kubelets));
      },
    ],
    [
      "/services/proxy",
      async (resource) => {
        await admitConnection(resource);
        const { scheme, name, port } = splitName(resource.call.name, "service");
        const { namespace, name: id } = resource.call;
        const address = podOfService(reader, { namespace, name, port, id }, resource.context.random);
        await connect(relay, resource, directTarget({ scheme, ...address }, resource, kubelets));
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
  if (exchange.query.has("dryRun")) throw newBadRequest("dryRun is not supported");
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
  // Relative links of the page behind the proxy need the slash.
  if (exchange.upgrade === undefined && proxied?.rest === "" && (exchange.method === "GET" || exchange.method === "HEAD"))
    return exchange.send(301, { location: `${exchange.path}/${exchange.rawQuery}` }, "");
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
function splitName(text: string, kind: string): { scheme: "http" | "https"; name: string; port: string } {
  const [, scheme, name, port = ""] = /^(?:(https?|):(?=.*:))?([^:]+)(?::([^:]*))?$/.exec(text) ?? [];
  if (name === undefined) throw newBadRequest(`invalid ${kind} request ${JSON.stringify(text)}`);
  return { scheme: scheme === "https" ? scheme : "http", name, port };
}

function pathOf({ exchange, call }: ResourceRequest): ProxiedPath {
  return splitProxiedPath(exchange.path, call.name);
}

/** What the server behind is asked for, with the query. */
function restOf(resource: ResourceRequest): string {
  return `${pathOf(resource).rest || "/"}${resource.exchange.rawQuery}`;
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

/** The name of a container's port is not looked up: upstream takes it for a part of the host name. */
function portNumber(host: string, port: string): number {
  if (/^\d+$/.test(port)) return Number(port);
  throw newServiceUnavailable(`error trying to reach service: dial tcp: lookup ${host}:${port}: no such host`);
}

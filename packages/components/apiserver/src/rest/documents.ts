// Paths outside the resource API: discovery, OpenAPI, version, health, metrics.

import { getOrInsert } from "@lenj/base";
import { type Bytes, decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import type { HealthChecks, HealthEndpoint } from "@lenj/component-base";
import type { Registry } from "prom-client";
import { type RemoteVersion, withRemoteDocuments, withRemoteGroups, withRemoteVersions } from "../aggregation/remote-group.js";
import type { WellKnownDocument } from "../auth/ports.js";
import { legacyAPIVersions, legacyGroupDocument, legacyGroupList, legacyResourceList } from "../core/discovery.js";
import { jsonObject, negotiate, negotiateDiscovery } from "../core/media-type.js";
import { type BuildFacts, versionDocument } from "../core/version.js";
import type { ServedResources } from "../resources/served-resources.js";
import type { Exchange } from "./exchange.js";
import type { NonResourceHandler } from "./front.js";
import { type OpenAPISource, serveOpenAPI } from "./openapi-routes.js";
import { type Answer, sendBytes, sendDocument, sendText } from "./respond.js";

export interface DocumentOptions {
  readonly resources: () => ServedResources;
  /** What other servers answer. */
  readonly remote: () => readonly RemoteVersion[];
  readonly openapi: OpenAPISource;
  readonly build: BuildFacts;
  readonly health: HealthChecks;
  readonly metrics: Registry;
  /** host:port under which clients reach this server. */
  readonly serverAddress: () => string;
  readonly wellKnown: readonly WellKnownDocument[];
}

export function createDocumentHandler(options: DocumentOptions): NonResourceHandler {
  const etags = new WeakMap<object, { body: Bytes; etag: string }>();
  const rendered = (document: object): { body: Bytes; etag: string } => {
    return getOrInsert(etags, document, () => {
      const body = encodeUTF8(`${JSON.stringify(document)}\n`);
      return { body, etag: `"${createHash("sha512").update(body).digest("hex").toUpperCase()}"` };
    });
  };

  // Documents with other servers in them, as long as neither side changes.
  const merged = new WeakMap<object, { remote: readonly RemoteVersion[]; document: object }>();
  const withRemote = (own: object): object => {
    const remote = options.remote();
    if (remote.length === 0) return own;
    let known = merged.get(own);
    if (known?.remote !== remote) merged.set(own, (known = { remote, document: withRemoteVersions(own, remote) }));
    return known.document;
  };

  const serveDiscovery = async (exchange: Exchange, answer: Answer, which: "core" | "named"): Promise<void> => {
    const wanted = negotiateDiscovery(exchange.header("accept"));
    const resources = options.resources();
    if (wanted === "legacy") {
      const document =
        which === "core"
          ? legacyAPIVersions(options.serverAddress())
          : withRemoteGroups(legacyGroupList(resources.groups.filter(({ name }) => name !== "")), options.remote());
      return sendDiscovery(answer, document, { vary: "Accept" });
    }
    const { body, etag } = rendered(
      which === "core" ? resources.aggregated(which, wanted) : withRemote(resources.aggregated(which, wanted)),
    );
    const headers = { "content-type": `application/json;g=apidiscovery.k8s.io;v=${wanted};as=APIGroupDiscoveryList`, etag, vary: "Accept" };
    if (exchange.header("if-none-match") === etag) return exchange.send(304, headers, "");
    await sendBytes(answer, 200, jsonObject, [body], headers);
  };

  return async (exchange, answer) => {
    const { path } = exchange;
    if (exchange.method !== "GET" && exchange.method !== "HEAD") return false;
    if (path === "/api" || path === "/api/") return done(serveDiscovery(exchange, answer, "core"));
    if (path === "/apis" || path === "/apis/") return done(serveDiscovery(exchange, answer, "named"));
    if (path === "/version" || path === "/version/")
      return done(sendBytes(answer, 200, jsonObject, [encodeUTF8(JSON.stringify(versionDocument(options.build), null, 2))]));
    const registry = path === "/metrics" ? options.metrics : path === "/metrics/slis" ? options.health.results : undefined;
    if (registry !== undefined)
      return done(registry.metrics().then((text) => exchange.send(200, { "content-type": registry.contentType }, text)));
    if (/^\/(healthz|livez|readyz)(\/|$)/.test(path)) return serveHealth(exchange, options.health);
    if (/^\/openapi\/v3\/?$/.test(path) && options.remote().length > 0) {
      const index = JSON.parse(decodeUTF8(await options.openapi.index())) as object;
      return done(sendDocument(answer, 200, withRemoteDocuments(index, options.remote())));
    }
    if (path.startsWith("/openapi/")) return serveOpenAPI(exchange, answer, options.openapi);
    const wellKnown = options.wellKnown.find((document) => document.path === path);
    if (wellKnown !== undefined) {
      await exchange.send(200, { "content-type": wellKnown.contentType, "cache-control": "public, max-age=3600" }, await wellKnown.body());
      return true;
    }
    if (path === "/") return done(sendDocument(answer, 200, { paths: rootPaths(options) }));
    const remoteGroup = /^\/apis\/([^/]+)\/?$/.exec(path)?.[1];
    if (options.remote().some(({ group }) => group === remoteGroup)) {
      const all = withRemoteGroups(legacyGroupList(options.resources().groups), options.remote()) as { groups: { name: string }[] };
      const group = all.groups.find(({ name }) => name === remoteGroup);
      return done(sendDiscovery(answer, { kind: "APIGroup", apiVersion: "v1", ...group }));
    }
    return serveGroup(exchange, answer, options.resources());
  };
}

async function serveGroup(exchange: Exchange, answer: Answer, resources: ServedResources): Promise<boolean> {
  const segments = exchange.path.split("/").filter((segment) => segment !== "");
  if (segments[0] === "api" && segments.length === 2) return serveResourceList(answer, resources, "", segments[1] as string);
  if (segments[0] !== "apis") return false;
  const group = resources.group(segments[1] ?? "");
  if (group === undefined || group.name === "") return false;
  if (segments.length === 2) return done(sendDiscovery(answer, legacyGroupDocument(group)));
  if (segments.length === 3) return serveResourceList(answer, resources, group.name, segments[2] as string);
  return false;
}

async function serveResourceList(answer: Answer, resources: ServedResources, groupName: string, version: string): Promise<boolean> {
  const served = resources.group(groupName)?.versions.find((candidate) => candidate.version === version);
  if (served === undefined) return false;
  return done(sendDiscovery(answer, legacyResourceList(groupName, version, served.resources)));
}

async function serveHealth(exchange: Exchange, health: HealthChecks): Promise<boolean> {
  const [endpoint, ...rest] = exchange.path.slice(1).split("/");
  const only = rest.join("/");
  if (only !== "" && !health.names(endpoint as HealthEndpoint).includes(only)) return false;
  const report = await health.report(endpoint as HealthEndpoint, {
    ...(only !== "" && { only }),
    exclude: exchange.query.getAll("exclude"),
  });
  const isVerbose = exchange.query.has("verbose");
  await sendText(exchange, report.healthy ? 200 : 500, report.healthy && !isVerbose ? "ok" : report.text);
  return true;
}

function rootPaths(options: DocumentOptions): string[] {
  const paths = [
    "/api",
    "/apis",
    "/healthz",
    "/livez",
    "/metrics",
    "/metrics/slis",
    "/openapi/v2",
    "/openapi/v3",
    "/readyz",
    "/version",
    ...options.wellKnown.map(({ path }) => path),
  ];
  for (const group of options.resources().groups) {
    if (group.name !== "") paths.push(`/apis/${group.name}`);
    for (const { version } of group.versions) paths.push(group.name === "" ? `/api/${version}` : `/apis/${group.name}/${version}`);
  }
  return paths.sort();
}

async function done(work: Promise<void>): Promise<true> {
  await work;
  return true;
}

function sendDiscovery(answer: Answer, document: object, headers: Readonly<Record<string, string>> = {}): Promise<void> {
  const form = negotiate(answer.exchange.header("accept"), { protobuf: false, transforms: false });
  return sendDocument(answer, 200, document, form ?? jsonObject, headers);
}

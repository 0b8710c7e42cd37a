// /statusz and /flagz, as text or as objects of config.k8s.io. Source: k8s.io/apiserver pkg/server/statusz, pkg/server/flagz.
import { formatTime, newNotAcceptable } from "@lenj/apimachinery";
import { formatDurationNs } from "@lenj/base";
import type { FlagSpecs } from "@lenj/component-base";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import { jsonObject, parseAccept } from "../core/media-type.js";
import { type BuildFacts, versionDocument } from "../core/version.js";
import { type APIServerOptions, apiserverFlags } from "../options.js";
import { type Answer, sendDocument, sendText } from "../rest/respond.js";

type Page = (answer: Answer) => Promise<void>;

export function debugPages(options: APIServerOptions, emulation: Emulation, build: BuildFacts): Map<string, Page> {
  const pages = new Map<string, Page>();
  const versions = emulation.release < "1.35" ? [] : emulation.release === "1.35" ? ["v1alpha1"] : ["v1alpha1", "v1beta1"];
  const add = (kind: string, read: (nowMs: number) => { fields: object; lines: string[] }): void => {
    if (!isGateOn(`Component${kind}`, emulation)) return;
    pages.set(`/${kind.toLowerCase()}`, (answer) => sendPage(answer, kind, versions, read(answer.nowMs())));
  };
  add("Flagz", () => {
    const flags = Object.entries(options).map(formatFlag).sort();
    return { fields: { flags: Object.fromEntries(flags) }, lines: flags.map((flag) => flag.join("=")) };
  });
  add("Statusz", (nowMs) => {
    const { goVersion, gitVersion = "" } = versionDocument(build);
    const uptimeSeconds = Math.floor(process.uptime());
    const startTime = formatTime(nowMs - process.uptime() * 1_000);
    const paths = ["/healthz", "/livez", "/metrics", "/readyz", "/version", ...pages.keys()].sort();
    const [binaryVersion, emulationVersion] = [gitVersion.slice(1), emulation.release];
    const lines = [
      ...["", `Started: ${startTime}`, `Up: ${formatDurationNs(BigInt(uptimeSeconds * 1e9))}`, `Go version: ${goVersion}`],
      ...[`Binary version: ${binaryVersion}`, `Emulation version: ${emulationVersion}`, `Paths: ${paths.join(" ")}`],
    ];
    return { fields: { startTime, uptimeSeconds, goVersion, binaryVersion, emulationVersion, paths }, lines };
  });
  return pages;
}

function formatFlag([property, value]: [string, unknown]): [string, string] {
  const name = property.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if ((apiserverFlags as FlagSpecs)[name]?.placeholder === "duration")
    return [name, formatDurationNs(BigInt(Math.round((value as number) * 1e6)))];
  if (Array.isArray(value)) return [name, `[${value.map((each) => (typeof each === "string" ? each : Object.values(each))).join()}]`];
  const pairs = typeof value === "object" && value !== null ? Object.entries(value).map((pair) => pair.join("=")) : [value];
  return [name, pairs.join()];
}

const warning =
  "This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees and is for debugging purposes only.";

function sendPage(answer: Answer, kind: string, versions: readonly string[], page: { fields: object; lines: string[] }): Promise<void> {
  const name = kind.toLowerCase();
  for (const { type, subtype, parameters } of parseAccept(answer.exchange.header("accept") || "*/*")) {
    if (type === "*" || (type === "text" && (subtype === "plain" || subtype === "*")))
      return sendText(answer.exchange, 200, ["", `apiserver ${name}`, `Warning: ${warning}`, ...page.lines, ""].join("\n"));
    const version = parameters.get("v") ?? "";
    const isKnown = parameters.get("g") === "config.k8s.io" && parameters.get("as") === kind && versions.includes(version);
    if (!isKnown || type !== "application" || (subtype !== "json" && subtype !== "yaml")) continue;
    const document = { kind, apiVersion: `config.k8s.io/${version}`, metadata: { name: "apiserver" }, ...page.fields };
    const deprecation = { warning: `299 - "This version of the ${name} endpoint is deprecated. Please use a newer version."` };
    return sendDocument(answer, 200, document, { ...jsonObject, encoding: subtype }, version === versions.at(-1) ? {} : deprecation);
  }
  throw newNotAcceptable(["application/json", "application/yaml", "text/plain"]);
}

// The facts of upstream's API in each release, in upstream-api.txt: a line begins with one character for each release, "x" if it applies.
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { kubernetesReleases } from "@lenj/base";
import type { Send } from "../api-differential/play.js";
import { Servers } from "../api-differential/servers.js";
import { type GetDocument, readFacts } from "./facts.js";

const file = new URL("../../src/versions/upstream-api.txt", import.meta.url);

export function recordedFacts(release: string): Set<string> {
  const lines = readFileSync(file, "utf8").split("\n");
  return new Set(
    lines.filter((line) => line[kubernetesReleases.indexOf(release)] === "x").map((line) => line.slice(line.indexOf(" ") + 1)),
  );
}

/** `sources` has, by release, the path of a kube-apiserver binary or of a Kubernetes source tree. The other releases stay as recorded. */
export async function recordFacts(sources: Readonly<Record<string, string>>): Promise<void> {
  const all: Set<string>[] = [];
  for (const release of kubernetesReleases) {
    const source = sources[release];
    all.push(source === undefined ? recordedFacts(release) : await (statSync(source).isDirectory() ? fromTree : fromBinary)(source));
  }
  const facts = [...new Set(all.flatMap((one) => [...one]))].sort();
  writeFileSync(file, facts.map((fact) => `${all.map((one) => (one.has(fact) ? "x" : ".")).join("")} ${fact}\n`).join(""));
}

export const documentsOf =
  (send: Send): GetDocument =>
  async (path) => {
    const [url = "", form] = path.split("?");
    const accept = form === undefined ? "application/json" : "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    return JSON.parse((await send({ method: "GET", url, contentType: "", body: "", accept })).body);
  };

async function fromBinary(binary: string): Promise<Set<string>> {
  const servers = new Servers();
  try {
    return await readFacts(documentsOf(await servers.startUpstream(binary, [])));
  } finally {
    await servers.close();
  }
}

/** The tree's documents are those of a server with all APIs and gates on, without enums and without the aggregated form of /api. */
async function fromTree(root: string): Promise<Set<string>> {
  const fileOf = (path: string): string => {
    const name = path.slice(1).replaceAll("/", "__");
    if (path === "/openapi/v2") return "openapi-spec/swagger.json";
    if (path === "/apis?aggregated") return "discovery/aggregated_v2.json";
    return path.startsWith("/openapi/") ? `openapi-spec/v3/${name.replace("openapi__v3__", "")}_openapi.json` : `discovery/${name}.json`;
  };
  const isGA = (text: string): boolean => !/v\d(alpha|beta)\d/.test(text);
  const facts = await readFacts(
    async (path) => (path === "/api?aggregated" ? { items: [] } : JSON.parse(readFileSync(`${root}/api/${fileOf(path)}`, "utf8"))),
    isGA,
  );
  return new Set([...facts].filter((fact) => !fact.startsWith("only-v2 ") || isGA(fact)));
}

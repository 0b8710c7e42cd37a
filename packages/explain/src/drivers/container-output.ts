// The last lines of a container's log, through the api-server.
import { get } from "node:https";
import type { ClientConfig } from "@lenj/client";
import type { OutputSource } from "../cause.js";

const query = "tailLines=5&limitBytes=4096";
const timeoutMs = 5_000;

/** Empty if the log cannot be read: the node may be down, or fake. `config` has a client certificate. */
export function readContainerOutput(config: ClientConfig, { namespace, pod, container, previous }: OutputSource): Promise<string[]> {
  const url = `${config.server}/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&previous=${previous}&${query}`;
  const options = {
    ca: config.caData,
    cert: config.clientCertificateData,
    key: config.clientKeyData,
    signal: AbortSignal.timeout(timeoutMs),
  };
  return new Promise((resolve) => {
    get(url, { ...options, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      response.on("error", () => {}); // "close" follows.
      response.once("close", () => resolve(response.statusCode === 200 ? text.split(/\r?\n/).filter((line) => line.trim() !== "") : []));
    }).on("error", () => resolve([]));
  });
}

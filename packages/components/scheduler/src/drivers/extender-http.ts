// Extenders over HTTP and HTTPS. The connections are kept for the next question.

import { readFileSync } from "node:fs";
import { Agent as PlainAgent, request as requestPlain } from "node:http";
import { Agent, request as requestSecure } from "node:https";
import { defined, fetchText, keptConnections, tlsPeerOf } from "@lenj/base";
import type { ExtenderSettings, PEM } from "@lenj/scheduler-framework/config";
import type { ExtenderTransport } from "../scheduling/extender.js";

const answerBytesMax = 256 * 1024 * 1024;

const readPEM = (pem: PEM | undefined): string | undefined =>
  pem === undefined || "text" in pem ? pem?.text : readFileSync(pem.file, "utf8");

/** Throws where a file of its TLS settings cannot be read. */
export function createExtenderTransport({ urlPrefix, tls, timeoutMs }: ExtenderSettings): ExtenderTransport {
  const [ca, cert, key] = [readPEM(tls.ca), readPEM(tls.cert), readPEM(tls.key)];
  const { serverName: servername, checkServerIdentity } = tls.serverName === "" ? {} : tlsPeerOf(urlPrefix, tls.serverName);
  const secure = new Agent({
    ...keptConnections,
    rejectUnauthorized: !tls.insecure,
    ...defined({ ca, cert, key, servername, checkServerIdentity }),
  });
  const plain = new PlainAgent(keptConnections);
  const prefix = urlPrefix.replace(/\/+$/, "");
  return async (verb, body) => {
    const url = new URL(`${prefix}/${verb}`);
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const { code, text } = await post(url, JSON.stringify(body), url.protocol === "https:" ? secure : plain, signal);
      if (code !== 200) throw new Error(`failed ${verb} with extender at URL ${url.href}, code ${code}`);
      return JSON.parse(text) as unknown;
    } catch (error) {
      if (signal.aborted) throw new Error(`Post ${JSON.stringify(url.href)}: context deadline exceeded`, { cause: error });
      throw error;
    }
  };
}

function post(url: URL, body: string, agent: Agent | PlainAgent, signal: AbortSignal): Promise<{ code: number; text: string }> {
  const request = url.protocol === "https:" ? requestSecure : requestPlain;
  const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  return fetchText(request(url, { method: "POST", agent, signal, headers }), answerBytesMax, body);
}

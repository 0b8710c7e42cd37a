// wget, as in packages/lab/images/assets/web, and the everyday options of curl.

import { parseHeaders } from "@lenj/faults";
import { baseName, resolvePath } from "@lenj/shell/files";
import type { Command, Process } from "@lenj/shell/process";
import { unescapeText, utility } from "@lenj/shell/utilities/utility";
import type { Client } from "../network/dns.js";
import { fetchHTTP, parseURL } from "../network/http.js";
import { type HTTPResponse, NetworkError } from "../network/messages.js";
import type { System } from "./image.js";

export type HTTPSystem = Client & Pick<System, "useCPU">;

/** About the start of Node.js. It also bounds the request rate of a shell loop. */
export const startCPUMs = 40;
const redirectsMax = 50;

const reasonPhrases: Readonly<Record<number, string>> = {
  200: "OK",
  201: "Created",
  204: "No Content",
  301: "Moved Permanently",
  302: "Found",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  409: "Conflict",
  429: "Too Many Requests",
  500: "Internal Server Error",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
};

export const describeStatus = (status: number): string => `${status} ${reasonPhrases[status] ?? ""}`.trim();

function save({ stdout, files, cwd }: Process, path: string, text: string): void {
  if (path === "-" || path === "/dev/stdout") stdout(text);
  else if (path !== "/dev/null") files.write(resolvePath(cwd, path), text);
}

const failures: Readonly<Record<string, string>> = {
  ECONNREFUSED: "Connection refused",
  EHOSTUNREACH: "No route to host",
  ENOTFOUND: "Name or service not known",
  ETIMEDOUT: "Connection timed out",
};

export const describeFailure = (code: NetworkError["code"]): string => failures[code] ?? code;

const headLines = ({ status, headers }: HTTPResponse): string[] => [
  `HTTP/1.1 ${describeStatus(status)}`,
  ...Object.entries(headers).map((pair) => pair.join(": ")),
];

export function expectNetworkError(error: unknown): NetworkError {
  if (error instanceof NetworkError) return error;
  throw error;
}

export const wget =
  (system: HTTPSystem): Command =>
  async (caller) => {
    await system.useCPU(startCPUMs);
    const { url, output, timeoutSeconds = 30, body, headers, showsHead } = parseWgetOptions([...caller.args]);
    if (url === undefined) throw new Error("missing URL");
    const { host, pathname } = parseURL(url);
    const options = { method: body === undefined ? "GET" : "POST", body, timeoutMs: timeoutSeconds * 1000, signal: caller.signal };
    const response = await fetchHTTP(system, url, { ...options, headers: Object.fromEntries(parseHeaders(headers)) }).catch(
      expectNetworkError,
    );
    if (response instanceof NetworkError)
      throw new Error(response.code === "ETIMEDOUT" ? "download timed out" : `can't connect to remote host (${host}): ${response.code}`);
    if (showsHead) for (const line of headLines(response)) caller.stderr(`  ${line}\n`);
    if (response.status >= 400) throw new Error(`server returned error: HTTP/1.1 ${describeStatus(response.status)}`);
    save(caller, output ?? (baseName(pathname) || "index.html"), response.body);
    return 0;
  };

function parseWgetOptions(words: string[]) {
  const options: { url?: string; output?: string; timeoutSeconds?: number; body?: string; headers?: string; showsHead?: boolean } = {};
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, flag, attached] = /^(-[qS]*[OTt]|--(?:timeout|tries|post-data|header)\b)(.*)$/s.exec(word) ?? [];
    const value = flag === undefined ? "" : attached ? attached.replace(/^=/, "") : (words.shift() ?? "");
    options.showsHead ||= /^(-q?S|--server-response)/.test(word);
    if (flag?.endsWith("O")) options.output = value;
    else if (flag === "--post-data") options.body = value;
    else if (flag === "--header") options.headers = `${options.headers ?? ""}${value}\n`;
    else if (flag === "--timeout" || flag?.endsWith("T")) options.timeoutSeconds = Number(value);
    else if (word === "--spider") options.output = "/dev/null";
    else if (!word.startsWith("-")) options.url = word;
    // Like busybox, this wget accepts a number of tries and tries once.
    else if (flag === undefined && !/^(-[qS]+|--quiet|--server-response|--no-check-certificate)$/.test(word))
      throw new Error(`unknown option ${word}`);
  }
  return options;
}

const curlLongOptions = new Map(
  Object.entries({
    "--silent": "-s",
    "--show-error": "-S",
    "--verbose": "-v",
    "--location": "-L",
    "--insecure": "-k",
    "--fail": "-f",
    "--include": "-i",
    "--head": "-I",
    "--request": "-X",
    "--header": "-H",
    "--data": "-d",
    "--output": "-o",
    "--write-out": "-w",
    "--max-time": "-m",
    "--connect-timeout": "-m",
  }),
);

export function curl(system: HTTPSystem): Command {
  const run = utility("sSfiIvLkX:H:d:o:w:m:", async (invocation) => {
    const { options, operands, signal, stdout, stderr } = invocation;
    const option = (letter: string): string | undefined => options.get(letter)?.at(-1);
    await system.useCPU(startCPUMs);
    if (operands.length !== 1) throw new Error("specify one URL");
    let url = parseURL(operands[0] ?? "");
    const startMs = system.clock.monotonicMs();
    const request = {
      method: option("X") ?? (options.has("I") ? "HEAD" : options.has("d") ? "POST" : "GET"),
      headers: Object.fromEntries(parseHeaders(options.get("H")?.join("\n"))),
      body: options.get("d")?.join("&"),
      timeoutMs: Number(option("m") ?? 0) * 1000,
      signal,
    };
    const send = async (redirects: number): Promise<HTTPResponse | NetworkError> => {
      const reply = await fetchHTTP(system, url.href, request).catch(expectNetworkError);
      if (reply instanceof NetworkError) return reply;
      if (options.has("v")) stderr(`> ${request.method} ${url.pathname}${url.search} HTTP/1.1\n>\n< ${headLines(reply).join("\n< ")}\n<\n`);
      const { location } = reply.headers;
      if (!options.has("L") || location === undefined || !/^30/.test(`${reply.status}`)) return reply;
      if (redirects === redirectsMax) throw new Error(`Maximum (${redirectsMax}) redirects followed`);
      url = new URL(location, url);
      return await send(redirects + 1);
    };
    const response = await send(0);
    const tookMs = system.clock.monotonicMs() - startMs;
    const [code, problem] = curlOutcome(response, url, Math.round(tookMs), options.has("f"));
    if (code === 0 && "status" in response) {
      const head = [...headLines(response), "\r\n"].join("\r\n");
      save(invocation, option("o") ?? "-", options.has("I") ? head : (options.has("i") ? head : "") + response.body);
    } else if (!options.has("s") || options.has("S")) stderr(`curl: (${code}) ${problem}\n`);
    const status = "status" in response ? `${response.status}` : "000";
    stdout(
      unescapeText(option("w") ?? "")
        .replaceAll("%{http_code}", status)
        .replaceAll("%{time_total}", (tookMs / 1000).toFixed(6)),
    );
    return code;
  });
  return (caller) => run({ ...caller, args: caller.args.map((arg) => curlLongOptions.get(arg) ?? arg) });
}

/** Source: curl(1), EXIT CODES. */
function curlOutcome(
  response: HTTPResponse | NetworkError,
  { hostname, port }: URL,
  tookMs: number,
  checksStatus: boolean,
): [number, string] {
  if ("status" in response)
    return checksStatus && response.status >= 400 ? [22, `The requested URL returned error: ${response.status}`] : [0, ""];
  if (response.code === "ENOTFOUND" || response.code === "EAI_AGAIN") return [6, `Could not resolve host: ${hostname}`];
  if (response.code === "ETIMEDOUT") return [28, `Connection timed out after ${tookMs} milliseconds`];
  if (response.code === "ECONNRESET") return [56, "Recv failure: Connection reset by peer"];
  return [7, `Failed to connect to ${hostname} port ${port || 80} after ${tookMs} ms: Couldn't connect to server`];
}

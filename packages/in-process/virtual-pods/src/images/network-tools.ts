// Commands that test connections and DNS.
import { startDeadline } from "@lenj/base";
import type { DNSRecord } from "@lenj/dns/core";
import type { Command } from "@lenj/shell/process";
import { parseInteger, utility } from "@lenj/shell/utilities/utility";
import { readResolverConfig, resolveHost, search } from "../network/dns.js";
import { connect } from "../network/http.js";
import { describeFailure, expectNetworkError, startCPUMs } from "./http-clients.js";
import type { System } from "./image.js";

const recordTypes = ["A", "SRV", "CNAME", "PTR"];
const questionOf = (name: string, type: string) =>
  /^\d+(\.\d+){3}$/.test(name) ? { name: `${name.split(".").reverse().join(".")}.in-addr.arpa.`, type: "PTR" } : { name, type };

/** As in busybox. */
export const nc = (system: System): Command =>
  utility("zvnw:", async ({ options, operands: [host = "", port], clock, signal, stdin, stderr }) => {
    if (port === undefined) throw new Error("usage: nc [-zv] [-w SECONDS] HOST PORT");
    await system.useCPU(startCPUMs);
    const address = await resolveHost(system, host, signal).catch(expectNetworkError);
    if (typeof address !== "string") throw new Error(`bad address '${host}'`);
    const deadline = startDeadline(clock, parseInteger(options.get("w")?.[0] ?? "300") * 1000, signal);
    const problem = await connect(system, address, parseInteger(port), deadline.signal)
      .then(
        () => undefined,
        (error: unknown) => describeFailure(deadline.signal.aborted ? "ETIMEDOUT" : expectNetworkError(error).code),
      )
      .finally(() => deadline.cancel());
    signal.throwIfAborted();
    const peer = `${host} (${address}:${port})`;
    if (options.has("v")) stderr(problem === undefined ? `${peer} open\n` : `nc: ${peer}: ${problem}\n`);
    if (problem !== undefined) return 1;
    if (!options.has("z")) for await (const _ of stdin) throw new Error("the simulated network carries no raw data. Use -z, or curl");
    return 0;
  });

/** As in packages/lab/images/assets/web. */
export const nslookup =
  (system: System): Command =>
  async ({ args, files, stdout, signal }) => {
    await system.useCPU(startCPUMs);
    const config = readResolverConfig(files);
    const [name, server = config.servers[0] ?? ""] = args.filter((word) => !word.startsWith("-"));
    const type = (args.find((word) => word.startsWith("-")) ?? "A").replace(/^-(type|q|query)=/, "").toUpperCase();
    if (name === undefined || !recordTypes.includes(type)) throw new Error("usage: nslookup [-type=A|SRV|CNAME|PTR] NAME [SERVER]");
    const reply = await search(system, { ...config, servers: [server], attempts: 1 }, questionOf(name, type), signal);
    if (reply === undefined) {
      stdout(";; no servers could be reached\n");
      return 1;
    }
    stdout(`Server:\t\t${server}\nAddress:\t${server}:53\n\n`);
    stdout(reply.answers.map(formatRecord).join("") || `** server can't find ${name}: ${reply.rcode.replace("NOERROR", "No answer")}\n`);
    return reply.answers.length === 0 ? 1 : 0;
  };

const formatData = ({ type, data }: DNSRecord): string =>
  type === "SRV" ? `${data.priority} ${data.weight} ${data.port} ${data.target}` : `${data}`;

function formatRecord(record: DNSRecord): string {
  const { name, type } = record;
  if (type === "A") return `Name:\t${name}\nAddress: ${record.data}\n`;
  return `${name}\t${type === "SRV" ? "service" : type === "CNAME" ? "canonical name" : "name"} = ${formatData(record)}\n`;
}

/** Prints only the status and the answer section. Like dig, it uses the search domains only with +search. */
export const dig =
  (system: System): Command =>
  async ({ args, files, stdout, signal }) => {
    await system.useCPU(startCPUMs);
    const type = recordTypes.find((one) => args.some((word) => word.toUpperCase() === one)) ?? "A";
    const [name, extra] = args.filter((word) => !/^(@|\+(short|search|noall|answer)$|-[xt]$)/.test(word) && word.toUpperCase() !== type);
    if (name === undefined || extra !== undefined) throw new Error("usage: dig [@SERVER] [+short] [+search] [A|SRV|CNAME|-x] NAME");
    const { servers, searches, ...config } = readResolverConfig(files);
    const server = args.find((word) => word.startsWith("@"))?.slice(1);
    const resolver = { ...config, servers: server ? [server] : servers, searches: args.includes("+search") ? searches : [] };
    const reply = await search(system, resolver, questionOf(name, type), signal);
    const isShort = args.includes("+short");
    if (reply === undefined) stdout(";; no servers could be reached\n");
    else if (!isShort && !args.includes("+noall")) stdout(`;; status: ${reply.rcode}\n;; ANSWER SECTION:\n`);
    for (const record of reply?.answers ?? [])
      stdout(
        `${isShort ? "" : `${record.name}.\t${record.ttl}\tIN\t${record.type}\t`}${formatData(record)}${record.type === "A" ? "" : "."}\n`,
      );
    return reply === undefined ? 9 : 0;
  };

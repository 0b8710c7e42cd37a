#!/usr/bin/node
// The part of nslookup that tutorials use: nslookup [-type=A|SRV|CNAME|PTR] NAME [SERVER]
import { Resolver } from "node:dns/promises";
import { existsSync, readFileSync } from "node:fs";
import { isIPv4 } from "node:net";

const formats = {
  A: (name, address) => `Name:\t${name}\nAddress: ${address}`,
  SRV: (name, record) => `${name}\tservice = ${record.priority} ${record.weight} ${record.port} ${record.name}`,
  CNAME: (name, target) => `${name}\tcanonical name = ${target}`,
  PTR: (name, target) => `${name}\tname = ${target}`,
};
const problems = { ENOTFOUND: "NXDOMAIN", EBADNAME: "NXDOMAIN", ENODATA: "No answer", ESERVFAIL: "SERVFAIL", EREFUSED: "REFUSED" };

const resolver = new Resolver({ timeout: 5000, tries: 1 });
const words = process.argv.slice(2);
const [name, server = resolver.getServers()[0]] = words.filter((word) => !word.startsWith("-"));
const type = (words.find((word) => word.startsWith("-")) ?? "A").replace(/^-(type|q|query)=/, "").toUpperCase();
if (name === undefined || !(type in formats)) {
  console.error("nslookup: usage: nslookup [-type=A|SRV|CNAME|PTR] NAME [SERVER]");
  process.exit(1);
}
resolver.setServers([server]);

/** Source: resolv.conf(5). */
function candidates() {
  if (isIPv4(name)) return [`${name.split(".").reverse().join(".")}.in-addr.arpa`];
  if (name.endsWith(".")) return [name.slice(0, -1)];
  const config = existsSync("/etc/resolv.conf") ? readFileSync("/etc/resolv.conf", "utf8") : "";
  const domains = (process.env.LOCALDOMAIN ?? /^search (.*)/m.exec(config)?.[1])?.match(/\S+/g) ?? [];
  const qualified = domains.map((domain) => `${name}.${domain}`);
  return name.split(".").length > Number(/ndots:(\d+)/.exec(config)?.[1] ?? 1) ? [name, ...qualified] : [...qualified, name];
}

async function lookUp(candidate, recordType) {
  const records = await resolver.resolve(candidate, recordType);
  const [alias] = recordType === "A" ? await resolver.resolveCname(candidate).catch(() => []) : [];
  return [...(alias ? [formats.CNAME(candidate, alias)] : []), ...records.map((record) => formats[recordType](alias ?? candidate, record))];
}

function finish(code, lines) {
  console.log([`Server:\t\t${server}`, `Address:\t${server}${isIPv4(server) ? ":53" : ""}`, "", ...lines].join("\n"));
  process.exit(code);
}

let problem = "NXDOMAIN";
for (const candidate of candidates()) {
  try {
    finish(0, await lookUp(candidate, isIPv4(name) ? "PTR" : type));
  } catch ({ code }) {
    if (!(code in problems)) {
      console.log(";; no servers could be reached");
      process.exit(1);
    }
    if (problems[code] !== "NXDOMAIN") problem = problems[code];
  }
}
finish(1, [`** server can't find ${name}: ${problem}`]);

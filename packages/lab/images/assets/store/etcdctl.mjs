#!/usr/bin/node
// The part of etcdctl that tutorials use:
//
//   etcdctl [--endpoints=URL,...] put KEY [VALUE]     without VALUE: standard input
//   etcdctl [--endpoints=URL,...] get KEY [--prefix] [--keys-only] [--print-value-only]
//   etcdctl [--endpoints=URL,...] del KEY [--prefix]
//
// Members and their state: `lenj-store member list`, `lenj-store endpoint status`.
import { readFileSync } from "node:fs";

const usage =
  "usage: etcdctl [--endpoints=URL,...] put KEY [VALUE] | get KEY [--prefix] [--keys-only] [--print-value-only] | del KEY [--prefix]";
const switches = ["--prefix", "--keys-only", "--print-value-only"];
const words = [];
const given = new Set();
let endpoints = "127.0.0.1:2379";
const rest = process.argv.slice(2);
while (rest.length > 0) {
  const word = rest.shift();
  if (word.startsWith("--endpoints=")) endpoints = word.slice("--endpoints=".length);
  else if (word === "--endpoints") endpoints = rest.shift() ?? "";
  else if (switches.includes(word)) given.add(word);
  else if (word.startsWith("--")) fail(`unknown flag: ${word}\n${usage}`);
  else words.push(word);
}

function fail(text) {
  console.error(`Error: ${text}`);
  process.exit(1);
}

const encode = (text) => Buffer.from(text).toString("base64");
const decode = (text = "") => Buffer.from(text, "base64");

/** The first key after all that begin with this one. */
function endOfPrefix(prefix) {
  const end = Buffer.from(prefix);
  for (let last = end.length - 1; last >= 0; last--)
    if (end[last] < 0xff) {
      end[last]++;
      return end.subarray(0, last + 1).toString("base64");
    }
  return encode("\0");
}

/** Asks one endpoint after the other, until one answers. */
async function ask(path, body) {
  let problem = "no endpoints available";
  for (const endpoint of endpoints.split(",").filter((text) => text !== "")) {
    const url = `${endpoint.includes("://") ? endpoint : `http://${endpoint}`}/v3/kv/${path}`;
    try {
      const response = await fetch(url, { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(5_000) });
      const answer = await response.json();
      if (response.ok) return answer;
      problem = answer.message ?? answer.error ?? response.statusText;
    } catch (error) {
      problem = `${endpoint}: ${error.cause?.message ?? error.message}`;
    }
  }
  return fail(problem);
}

const [command, key, value] = words;
// No key is empty: with --prefix that means all.
const range = () => ({ key: encode(key || "\0"), ...(given.has("--prefix") && { range_end: endOfPrefix(key) }) });
if (key === undefined || words.length > (command === "put" ? 3 : 2)) fail(usage);
if (command === "put") {
  await ask("put", { key: encode(key), value: value === undefined ? readFileSync(0).toString("base64") : encode(value) });
  console.log("OK");
} else if (command === "get") {
  const { kvs = [] } = await ask("range", { ...range(), keys_only: given.has("--keys-only") });
  for (const found of kvs) {
    const lines = [
      ...(given.has("--print-value-only") ? [] : [decode(found.key)]),
      ...(given.has("--keys-only") ? [] : [decode(found.value)]),
    ];
    for (const line of lines) process.stdout.write(Buffer.concat([line, Buffer.from("\n")]));
  }
} else if (command === "del") console.log((await ask("deleterange", range())).deleted ?? "0");
else fail(`unknown command ${JSON.stringify(command)}\n${usage}`);

// A stand-in for Redis with strings in memory. A command travels as an HTTP request, so Services and NetworkPolicies apply.
import { matchesPattern } from "@lenj/shell/language/glob";
import type { Command } from "@lenj/shell/process";
import { formatLines, utility } from "@lenj/shell/utilities/utility";
import { fetchHTTP } from "../network/http.js";
import { textResponse } from "../network/messages.js";
import { describeFailure, expectNetworkError, startCPUMs } from "./http-clients.js";
import type { Image, System } from "./image.js";
import { serve } from "./server.js";
import { publicTools } from "./tools.js";

const defaultPort = "6379";
const method = "REDIS";

export const redisImage: Image = {
  cmd: ["redis-server"],
  workingDir: "/data",
  commands: (system) => ({ ...publicTools(system), "redis-server": server(system), "redis-cli": client(system) }),
};

function execute(values: Map<string, string>, [name = "", key = "", ...rest]: readonly string[]): readonly unknown[] {
  const command = `${name.toLowerCase()}/${key === "" ? 0 : rest.length + 1}`;
  if (command === "ping/0") return ["PONG"];
  if (command === "get/1") return [values.get(key) ?? ""];
  if (command === "keys/1") return [...values.keys()].filter((one) => matchesPattern(key, one));
  if (/^del\/[1-9]/.test(command)) return [[key, ...rest].filter((one) => values.delete(one)).length];
  if (command === "set/2") {
    values.set(key, rest.join(""));
    return ["OK"];
  }
  if (command !== "incr/1") throw new Error("the simulated Redis has only PING, SET KEY VALUE, GET, DEL, INCR and KEYS");
  const value = values.get(key) ?? "0";
  if (!/^-?\d+$/.test(value)) throw new Error("value is not an integer or out of range");
  return [values.set(key, `${BigInt(value) + 1n}`).get(key)];
}

const server =
  (system: System): Command =>
  (caller) => {
    const { values } = system.memoryOf(caller, { values: new Map<string, string>() });
    const port = Number(/--port (\d+)/.exec(caller.args.join(" "))?.[1] ?? defaultPort);
    return serve(system, caller, "Redis", "strings from memory", port, (request) => {
      if (request.method !== method) throw new Error("not a Redis client");
      try {
        return textResponse(200, formatLines(execute(values, JSON.parse(request.body))));
      } catch (error) {
        return textResponse(400, `ERR ${(error as Error).message}\n`);
      }
    });
  };

/** Prints as `redis-cli --raw` does. */
const client = (system: System): Command =>
  utility("h:p:", async ({ options, operands, signal, stdout }) => {
    if (operands.length === 0) throw new Error("the simulated client has no prompt. Give a command, as in redis-cli ping");
    await system.useCPU(startCPUMs);
    const peer = `${options.get("h")?.[0] ?? "127.0.0.1"}:${options.get("p")?.[0] ?? defaultPort}`;
    const response = await fetchHTTP(system, peer, { method, body: JSON.stringify(operands), signal }).catch(expectNetworkError);
    if ("code" in response) throw new Error(`Could not connect to Redis at ${peer}: ${describeFailure(response.code)}`);
    stdout(response.body);
    return response.status === 200 ? 0 : 1;
  });

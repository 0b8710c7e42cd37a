import { Agent } from "node:http";
import { connect } from "node:net";
import { call, isBroken, isFirst, serve } from "./lib.mjs";

let hasConnected = false;
const agent = new Agent({ keepAlive: true, maxSockets: 1 });
agent.createConnection = (options, done) =>
  isBroken && hasConnected ? done(new Error("connection closed")) : connect(options).once("data", () => (hasConnected = true));
serve({ read: () => isFirst && call("second", "/read", { agent, timeoutMs: 2_000 }) });
